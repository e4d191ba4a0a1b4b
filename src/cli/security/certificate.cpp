// SPDX-License-Identifier: Apache-2.0
// cairn certificate
#include <algorithm>

#include <fmt/chrono.h>

#include <cairn/base/utc.hpp>

#include "certificate_files.hpp"
#include "core/output.hpp"
#include "core/program.hpp"

namespace cairn::cli {

namespace {

using runtime::Task;

struct CertificateArguments {
  std::string name;
  std::vector<std::string> hosts;
  std::string directory = "certificates";
  int days = 365;
};

/// Validates the name, which becomes a file name and a principal in ACLs.
std::string file_name(const std::string& text) {
  constexpr std::string_view signs = "-_.";
  const auto fits = [&](unsigned char c) {
    return std::isalnum(c) != 0 || signs.contains(static_cast<char>(c));
  };
  const bool good = !text.empty() && text.front() != '.' && std::ranges::all_of(text, fits);
  if (text.starts_with("authority"))
    return "names that begin with 'authority' are reserved for the CA's files";
  return good ? ""
              : "only letters, digits, '-', '_' and '.' are allowed, and the name must not begin "
                "with '.'";
}

Task<int> make_certificate(Session& session, Globals, CertificateArguments arguments) {
  const std::string directory = session.processes.absolute(arguments.directory);
  CertificateFiles files(session, directory);
  const WallTime now = session.shard.clock().wall();
  const std::chrono::days valid_for(arguments.days);
  const auto made = co_await files.issue(
      {.name = arguments.name, .hosts = arguments.hosts, .from = now, .valid_for = valid_for});
  if (!made) {
    fmt::print(stderr, "cairn: {}\n", made.error().message());
    co_return 1;
  }
  say("# Certificate for {}; it expires on {:%F}.\n", arguments.name, in_utc(now + valid_for));
  say("# The CA's private key is stored unencrypted in the same directory. Use this CA for\n");
  say("# development and tests only, not in production.\n");
  say("ssl.keystore.type=PEM\nssl.keystore.location={}\n",
      path_property(files.key_store(arguments.name)));
  say("ssl.truststore.type=PEM\nssl.truststore.location={}\n", path_property(files.trust_store()));
  co_return 0;
}

}  // namespace

void add_certificate(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<CertificateArguments>();
  auto* command = add_command(
      app, "certificate",
      "Create a TLS certificate, signed by a local CA, for development and tests",
      "cairn certificate broker1 --host localhost --host 127.0.0.1 >> server.properties");
  command
      ->add_option(
          "name", arguments->name,
          "Name of the broker or client; used as the certificate's common name and file name")
      ->required()
      ->check(file_name);
  command->add_option("--host", arguments->hosts,
                      "Host name or IP address that clients connect to; repeatable; not needed for "
                      "a client certificate");
  command
      ->add_option(
          "--directory", arguments->directory,
          "Directory for the certificate and the CA; the CA is created if it does not exist")
      ->capture_default_str();
  command->add_option("--days", arguments->days, "Validity period of the certificate, in days")
      ->check(CLI::Range(1, 3650))
      ->capture_default_str();
  choose(*command, program, arguments, make_certificate,
         [&program](const CertificateArguments&) { program.needs_cluster = false; });
}

}  // namespace cairn::cli
