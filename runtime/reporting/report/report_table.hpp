#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// A table cell with its display text and its full-precision value.
struct report_cell {
  std::string shown;
  std::string exact;
  bool is_number = false;
};

/// Creates a text cell.
report_cell cell_of(std::string text);

report_cell cell_of(int64_t x);

/// Displays `x * scale` with `digits` decimal places, or "-" if `x` is missing.
/// The exact value is not scaled.
report_cell cell_of(const std::optional<double>& x, int digits,
                    double scale = 1);

/// Displays a value in the format of `metric`.
report_cell metric_cell(const std::string& metric,
                        const std::optional<double>& x);

/// Displays `digits` significant digits: 0.018, 1.23e-07.
report_cell significant_cell(const std::optional<double>& x, int digits);

/// "1.2 GB".
report_cell bytes_cell(double bytes);

/// "2 min 05 s".
report_cell seconds_cell(const std::optional<double>& x);

/// A column's display title and CSV key.
struct report_column {
  std::string title;
  std::string key;
};

/// A table of results that renders to HTML, CSV, Markdown and LaTeX.
class report_table {
public:
  /// @param file file stem for export: lowercase, without spaces
  /// @param title the caption
  report_table(std::string file, std::string title,
               std::vector<report_column> columns);

  /// Returns a copy with another file stem.
  report_table with_file_name(std::string file) const;

  /// Appends a row.
  /// @pre the row has one cell per column
  void add(std::vector<report_cell> row);

  const std::string& file() const noexcept { return file_; }
  const std::string& title() const noexcept { return title_; }
  bool empty() const noexcept { return rows_.empty(); }
  size_t size() const noexcept { return rows_.size(); }

  /// Renders an HTML fragment.
  std::string html() const;

  /// Renders RFC 4180 CSV with column keys and full-precision values.
  std::string csv() const;

  std::string markdown() const;

  /// Renders a `tabular` environment.
  std::string latex() const;

private:
  std::string file_;
  std::string title_;
  std::vector<report_column> columns_;
  std::vector<std::vector<report_cell>> rows_;
};

} // namespace caps
