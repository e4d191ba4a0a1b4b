// SPDX-License-Identifier: Apache-2.0
#include "client_logins.hpp"

#include <fmt/format.h>

#include <cairn/config/placeholders.hpp>
#include <cairn/security/jaas.hpp>

#include "core/text_file.hpp"

namespace cairn::cli::kafka {

runtime::Task<Result<Properties>> complete_logins(Session& session, Properties properties) {
  config::Overrides values(properties.begin(), properties.end());
  config::Surroundings surroundings{.environment = session.environment, .files = {}};
  for (const std::string& path : config::files_referred_to(values)) {
    auto text = co_await read_text_file(session, path);
    surroundings.files.insert_or_assign(path, std::move(text));
  }
  config::Problems problems;
  config::replace_placeholders(values, surroundings, problems);
  if (!problems.empty()) co_return invalid(problems.front());
  properties = Properties(values.begin(), values.end());

  const security::JavaProperties java = security::java_properties(session.environment);
  const std::string file = security::jaas_file_of(java);
  const auto protocol = properties.find("security.protocol");
  const bool has_sasl = protocol != properties.end() && protocol->second.contains('_');
  if (file.empty() || !has_sasl || properties.contains("sasl.jaas.config")) co_return properties;
  const auto text = co_await read_text_file(session, file);
  if (!text) co_return invalid(fmt::format("KAFKA_OPTS: {}", text.error().message()));
  const auto sections = security::parse_jaas_file(*text, java);
  if (!sections) co_return invalid(fmt::format("KAFKA_OPTS: {}: {}", file, sections.error()));
  const auto section = sections->find("KafkaClient");
  if (section == sections->end()) {
    co_return invalid(fmt::format(
        "KAFKA_OPTS: {} has no section KafkaClient; add one, or set sasl.jaas.config", file));
  }
  properties["sasl.jaas.config"] = security::to_text(section->second);
  co_return properties;
}

}  // namespace cairn::cli::kafka
