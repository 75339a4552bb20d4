#include "sim/net/latency_matrix.h"

#include "base/typed_text.h"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace quorumor::sim {
namespace {

using Cells = std::vector<std::string_view>;

// Reads one cell more than a row can have with its name, so that a row that is too long shows.
Cells split_cells(std::string_view line, std::string_view separators) {
  Cells cells;
  const bool keeps_empty = separators.find(' ') == std::string_view::npos;
  bool is_quoted = false;
  for (std::size_t begin = 0, at = 0; at <= line.size() && cells.size() < LatencyMatrix::kHostsMax + 2; ++at) {
    if (at < line.size()) {
      if (line[at] == '"') is_quoted = !is_quoted;
      if (is_quoted || separators.find(line[at]) == std::string_view::npos) continue;
    }
    std::string_view cell = trim(line.substr(begin, at - begin));
    if (cell.size() >= 2 && cell.front() == '"' && cell.back() == '"') cell = trim(cell.substr(1, cell.size() - 2));
    if (!cell.empty() || (keeps_empty && !cells.empty())) cells.push_back(cell);
    begin = at + 1;
  }
  while (!cells.empty() && cells.back().empty()) cells.pop_back();
  return cells;
}

// "0 1,5 2" has a decimal comma; "0, 1, 5" and "host a,0,1" have none.
Cells cells_of(std::string_view line) {
  if (line.find(';') != std::string_view::npos) return split_cells(line, ";");
  const Cells words = split_cells(line, " \t");
  const auto has_separator = [](std::string_view word) {
    return word.starts_with(',') || word.ends_with(',') || std::ranges::count(word, ',') > 1;
  };
  return words.size() < 2 || std::ranges::any_of(words, has_separator) ? split_cells(line, ",") : words;
}

// Empty if the cell is not a number; 0 if it was not measured.
std::optional<double> millis_of(std::string_view cell) {
  char text[32];
  if (cell.empty() || cell.size() > sizeof text) return std::nullopt;
  if (cell == "-" || cell == "NA" || cell == "N/A") return 0.0;
  char* const end = std::ranges::replace_copy(cell, text, ',', '.').out;
  double value = 0;
  const auto [stop, error] = std::from_chars(text + (text[0] == '+' ? 1 : 0), end, value);
  if (error != std::errc{} || stop != end) return std::nullopt;
  return value > 0 ? value : 0.0;
}

bool is_number(std::string_view cell) { return millis_of(cell).has_value(); }

// A spreadsheet may leave the diagonal empty. Splitting drops an empty cell at the start of a line and between tabs.
bool has_empty_diagonal(std::string_view first_line, const Cells& cells) {
  const std::string_view first_value = cells[is_number(cells[0]) ? 0 : 1];
  const bool has_dropped_cell = first_line.find_first_of(",;\t") == 0 || first_line.starts_with("\"\"") ||
                                first_line.find("\t\t") != std::string_view::npos;
  return first_value.empty() || (has_dropped_cell && millis_of(first_value) > 0.0);
}

std::string shown_cell(std::string_view cell) {
  std::string out(cell.substr(0, 24));
  std::ranges::replace_if(
      out, [](char c) { return c < ' ' || c > '~'; }, '?');
  return "\"" + out + "\"";
}

// Each function returns what is wrong, or an empty string.
class MatrixRows {
 public:
  std::string take_line(std::string_view line) {
    Cells cells = cells_of(line.substr(0, line.find('#')));
    const auto numbers = static_cast<std::size_t>(std::ranges::count_if(cells, is_number));
    const bool is_title = rows == 0 && (numbers < 2 || numbers * 2 <= cells.size() - (cells[1].empty() ? 1 : 0));
    if (cells.empty() || is_title || line.starts_with("```")) return {};
    if (rows == 0) {
      is_diagonal_empty_ = has_empty_diagonal(line, cells);
      has_names_ = !is_number(cells[0]);
      if (is_diagonal_empty_ && cells[0] == "1" && cells[1] == "2") {
        return "1, 2, ... after an empty cell could be column numbers; remove those, or write 0 on the diagonal";
      }
    }
    if (has_names_) cells.erase(cells.begin());
    if (rows == 0) columns = cells.size() + (is_diagonal_empty_ && !cells[0].empty() ? 1 : 0);
    if (is_diagonal_empty_ && cells.size() + 1 == columns && rows < columns) {
      cells.emplace(cells.begin() + static_cast<std::ptrdiff_t>(rows));
    }
    if (columns > LatencyMatrix::kHostsMax) return "more than " + std::to_string(LatencyMatrix::kHostsMax) + " hosts";
    if (rows == columns) {
      return "more rows than the " + std::to_string(columns) + " columns" +
             (has_names_ ? " after the first, which begins with a name" : "") + "; give one square matrix";
    }
    if (cells.size() != columns) {
      return "expected " + std::to_string(columns) + " values as in the first row, but found " +
             std::to_string(cells.size()) + "; write -1 for a missing value";
    }
    for (std::size_t column = 0; column < columns; ++column) {
      const std::string wrong = take_cell(cells[column], column == rows);
      if (!wrong.empty())
        return "value " + std::to_string(column + 1) + ", " + shown_cell(cells[column]) + ", " + wrong;
    }
    ++rows;
    return {};
  }

  std::size_t rows = 0, columns = 0;
  std::vector<std::uint32_t> micros;

 private:
  std::string take_cell(std::string_view cell, bool is_diagonal) {
    const bool must_be_empty = is_diagonal && is_diagonal_empty_;
    if (must_be_empty && !cell.empty()) return "is on the diagonal, and must be empty as in the first row";
    const auto millis = millis_of(must_be_empty ? "0" : cell);
    if (!millis) return "is not a number of milliseconds; write -1 for a missing value";
    if (*millis > LatencyMatrix::kRoundTripMaxMillis) return "is more than two minutes; the unit is milliseconds";
    has_point_ = has_point_ || cell.find('.') != std::string_view::npos;
    has_comma_ = has_comma_ || cell.find(',') != std::string_view::npos;
    if (has_point_ && has_comma_) return "mixes decimal points and commas; remove thousands separators";
    const bool is_unused = is_diagonal || *millis == 0;  // some measurements include a host's round trip to itself
    micros.push_back(is_unused ? 0 : std::max(static_cast<std::uint32_t>(std::lround(*millis * 1000)), 1U));
    return {};
  }

  bool has_names_ = false, is_diagonal_empty_ = false, has_point_ = false, has_comma_ = false;
};

}  // namespace

Result<LatencyMatrix, std::string> LatencyMatrix::parse(std::string_view bytes, const std::string& name) {
  if (bytes.size() > kFileMax) return name + ": longer than 96 MiB; give a matrix of fewer hosts";
  const std::optional<std::string> text = saved_text(bytes);
  if (!text) return name + ": neither UTF-8 nor UTF-16 with a byte order mark; save the file as UTF-8";
  MatrixRows read;
  std::string_view rest = *text;
  for (std::size_t line = 1; !rest.empty(); ++line) {
    const std::size_t end = std::min(rest.find_first_of("\r\n"), rest.size());
    const std::string wrong = read.take_line(rest.substr(0, end));
    if (!wrong.empty()) return (name + ":").append(std::to_string(line)).append(": ").append(wrong);
    rest.remove_prefix(std::min(end + (rest.substr(end).starts_with("\r\n") ? 2 : 1), rest.size()));
  }
  if (read.rows == 0) return name + ": no row of numbers; give round-trip times in milliseconds, one row for each host";
  if (read.rows != read.columns) {
    return name + ": " + std::to_string(read.columns) + " columns, but the rows end after " +
           std::to_string(read.rows) + "; give one row for each host";
  }
  return LatencyMatrix(read.rows, std::move(read.micros));
}

std::optional<Duration> LatencyMatrix::round_trip(std::size_t from, std::size_t to) const noexcept {
  const std::uint32_t there = micros_[from * hosts_ + to];
  const std::uint32_t micros = there != 0 ? there : micros_[to * hosts_ + from];
  if (micros == 0) return std::nullopt;
  return std::chrono::microseconds(micros);
}

}  // namespace quorumor::sim
