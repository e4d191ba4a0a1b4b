// SPDX-License-Identifier: Apache-2.0
#include "certificate_files.hpp"

#include <fmt/format.h>

#include <cairn/base/text_encoding.hpp>

namespace cairn::cli {

using runtime::Task;

namespace {

constexpr std::chrono::days ca_validity(3650);

std::unexpected<Error> no_file(std::string_view what, const std::string& path, const Error& error) {
  return invalid(fmt::format("cannot {} {}: {}", what, path, error.why));
}

}  // namespace

std::string path_property(std::string_view path) {
  std::string out;
  for (const std::uint32_t code : code_points(path)) {
    if (code >= ' ' && code <= '~' && code != '\\') {
      out += static_cast<char>(code);
    } else if (code < 0x10000) {
      out += fmt::format("\\u{:04x}", code);
    } else {  // a surrogate pair
      out += fmt::format("\\u{:04x}\\u{:04x}", 0xD7C0 + (code >> 10), 0xDC00 + (code & 0x3FF));
    }
  }
  return out;
}

Task<Result<>> write_secret_file(runtime::Disk& disk, std::string path, std::string content) {
  const auto removed = co_await disk.remove(path);
  if (!removed && !runtime::is_not_found(removed.error())) co_return removed;
  CO_TRY(auto file, co_await disk.open(std::move(path), runtime::OpenMode::create_private));
  const BytesView parts[] = {as_bytes(content)};
  co_return co_await file->write_at(0, parts);
}

std::string CertificateFiles::key_store(std::string_view name) const {
  return fmt::format("{}/{}.pem", directory_, name);
}

Task<Result<security::IssuedCertificate>> CertificateFiles::authority(WallTime now) {
  const std::string key_file = directory_ + "/authority-key.pem";
  const auto certificate = co_await runtime::read_file(session_.disk, trust_store());
  if (certificate) {
    const auto key = co_await runtime::read_file(session_.disk, key_file);
    if (!key) co_return no_file("read", key_file, key.error());
    co_return security::IssuedCertificate{.certificate = std::string(as_text(*certificate)),
                                          .key = {std::string(as_text(*key))}};
  }
  if (!runtime::is_not_found(certificate.error())) {
    co_return no_file("read", trust_store(), certificate.error());
  }
  security::IssuedCertificate made = security::issue_authority(
      {.name = "Authority for tests of Cairn", .hosts = {}, .from = now, .valid_for = ca_validity});
  const auto written = co_await write_secret_file(session_.disk, key_file, made.key.value);
  if (!written) co_return no_file("write", key_file, written.error());
  const auto shown =
      co_await runtime::replace_file(session_.disk, trust_store(), to_bytes(made.certificate));
  if (!shown) co_return no_file("write", trust_store(), shown.error());
  co_return made;
}

Task<Result<>> CertificateFiles::issue(security::CertificateWish wish) {
  const auto folder = co_await session_.disk.create_directory(directory_);
  if (!folder) co_return no_file("create", directory_, folder.error());
  CO_TRY(const auto by, co_await authority(wish.from));
  const auto made = security::issue_certificate(by, wish);
  if (!made) co_return invalid(fmt::format("{}: {}", trust_store(), made.error().message()));
  const std::string path = key_store(wish.name);
  // Omit the CA certificate: the peer already has it, and would parse it again in each handshake.
  const auto written =
      co_await write_secret_file(session_.disk, path, made->key.value + made->certificate);
  if (!written) co_return no_file("write", path, written.error());
  co_return Result<>{};
}

}  // namespace cairn::cli
