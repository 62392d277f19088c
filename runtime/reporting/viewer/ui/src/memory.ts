// What a browser remembers of its user. The port of the page is another one
// each time, and cookies alone are the same for all.

const year = 365 * 24 * 3600;

export function remember(name: string, value: string): void {
  document.cookie = `caps_${name}=${value}; max-age=${year}; samesite=strict`;
}

export function recall(name: string): string | undefined {
  const start = `caps_${name}=`;
  return document.cookie
    .split("; ")
    .find((x) => x.startsWith(start))
    ?.slice(start.length);
}
