// SPDX-License-Identifier: Apache-2.0
// Tables in the layout of Kafka's tools, which scripts parse. Each column is padded to its declared
// width, or to its longest cell if it grows. Pure. Owner: the tool.
#pragma once

#include <string>
#include <vector>

namespace cairn::cli::kafka {

struct Column {
  std::string name;
  std::size_t width = 0;  // 0: not padded
  bool grows = false;
};

class Columns {
 public:
  explicit Columns(std::vector<Column> columns);
  void add(std::vector<std::string> row) { rows_.push_back(std::move(row)); }
  /// Each row on a line.
  std::string text(char between = ' ') const;

 private:
  std::vector<Column> columns_;
  std::vector<std::vector<std::string>> rows_;  // the first holds the names
};

}  // namespace cairn::cli::kafka
