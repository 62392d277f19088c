import { useState } from "preact/hooks";
import type { Line } from "./chart_data";
import type { Cursor } from "./cursor";
import { formatNumber, formatTime, px } from "./format";
import { useStore } from "./hooks";
import { xOf, type PlotFrame } from "./plot";
import type { Store } from "./store";

/** A drag of fewer CSS pixels than this counts as a click. */
const minDrag = 4;

/** Returns the value of a line that is closest in time. */
function valueNear({ times, values }: Line, time: number): number | null {
  let best: number | null = null;
  let distance = Number.POSITIVE_INFINITY;
  values.forEach((value, i) => {
    const gap = Math.abs((times[i] ?? 0) - time);
    if (value !== null && gap < distance) [best, distance] = [value, gap];
  });
  return best;
}

/** The layer above a plot: shows the playhead, the timeline's window and the
 * values under the pointer. A click seeks, and a drag sets the window. */
export function PlotPointer({
  store,
  cursor,
  frame,
  lines,
}: {
  store: Store;
  cursor: Cursor;
  frame: PlotFrame;
  lines: Line[];
}) {
  const { time, window, hover } = useStore(store, "time", "window", "hover");
  const [dragStart, setDragStart] = useState<number | null>(null);
  const [inside, setInside] = useState(false);
  const { left, right, top, bottom, end } = frame;
  const x = (at: number) => xOf(frame, at) - left;
  const timeAt = (e: PointerEvent) =>
    Math.min(Math.max(e.offsetX / (right - left), 0), 1) * end;
  const span = (from: number, to: number) => ({
    left: px(x(Math.min(from, to))),
    width: px(Math.max(2, Math.abs(x(to) - x(from)))),
  });
  const release = (e: PointerEvent) => {
    if (dragStart === null) return;
    const at = timeAt(e);
    setDragStart(null);
    if (Math.abs(x(at) - x(dragStart)) >= minDrag)
      return cursor.window([Math.min(at, dragStart), Math.max(at, dragStart)]);
    store.set({ playing: false });
    cursor.scrub(at);
    cursor.show(at);
  };
  return (
    <div
      class="plot-area"
      style={{
        left: px(left),
        top: px(top),
        width: px(right - left),
        height: px(bottom - top),
      }}
      onPointerDown={(e) => {
        if (e.button !== 0) return;
        e.currentTarget.setPointerCapture(e.pointerId);
        setDragStart(timeAt(e));
      }}
      onPointerMove={(e) => {
        setInside(true);
        store.set({ hover: timeAt(e) });
      }}
      onPointerUp={release}
      onPointerCancel={() => setDragStart(null)}
      onPointerLeave={() => {
        setInside(false);
        store.set({ hover: null });
      }}
    >
      {(window[0] > 0 || window[1] < end) && (
        <div class="window" style={span(...window)} />
      )}
      {dragStart !== null && (
        <div class="selection" style={span(dragStart, hover ?? dragStart)} />
      )}
      {hover !== null && <div class="hover" style={{ left: px(x(hover)) }} />}
      <div class="playhead" style={{ translate: px(x(time)) }} />
      {inside && hover !== null && dragStart === null && (
        <div
          class="readout"
          style={hover > end / 2 ? { left: px(4) } : { right: px(4) }}
        >
          <span>{formatTime(hover)}</span>
          <span />
          {[...lines].reverse().map((line) => [
            <span>
              <i style={{ background: line.color }} /> {line.label}
            </span>,
            <span class="number">{formatNumber(valueNear(line, hover))}</span>,
          ])}
        </div>
      )}
    </div>
  );
}
