"""The forms in which spreadsheets, R and pandas save one table."""

import csv


def saved_forms(frame):
    """Returns texts that all stand for `frame`, by the name of their form."""

    def saved(table=frame, **options):
        return table.to_csv(**{"index": False, **options})

    plain = saved()
    header, *rows = plain.splitlines()
    padding = "," * (frame.shape[1] - 1)
    from_one = frame.set_axis([str(row + 1) for row in range(len(frame))])
    like_r = {"index": True, "na_rep": "NA", "quoting": csv.QUOTE_NONNUMERIC}
    return {
        "capitals": saved(frame.rename(columns=str.upper)),
        "tabs": saved(sep="\t"),
        "European": "\ufeff" + saved(sep=";", decimal=",", lineterminator="\r\n"),
        "quoted decimal commas": saved(decimal=","),
        "delimiter hint": "sep=;\n" + saved(sep=";"),
        "index": saved(index=True),
        "doubled index": saved(frame.reset_index(names="Unnamed: 0"), index=True),
        "empty row with an index": saved(frame.reindex(range(len(frame) + 1)), index=True),
        "write.csv": saved(from_one, **like_r),
        "write.csv2": saved(from_one, **like_r, sep=";").replace(".", ","),
        "write.table": saved(from_one, **like_r, sep="\t", index_label=False),
        "trailing separators": plain.replace("\n", ",\n"),
        "trailing separators in rows": "\n".join([header, *(f"{row}," for row in rows)]),
        "trailing separator in header": "\n".join([f"{header},", *rows]),
        "empty rows": "\n".join([padding, header, rows[0], padding, *rows[1:], "", padding]),
        "title": f'The "pilot" study\nMarch; 2 sites\n\n{plain}',
        "padded title": f'"Pilot, March"{padding}\n{padding}\n{plain}',
        "empty first column": "\n".join(f",{line}" for line in [f"Pilot{padding}", header, *rows]),
    }
