// SPDX-License-Identifier: Apache-2.0
// Tests token verification (with tokens signed here by OpenSSL), OAUTHBEARER messages and their
// configuration keys.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/rsa.h>

#include <cairn/security/digests.hpp>
#include <cairn/security/own_login.hpp>

#include "src/security/openssl.hpp"

namespace cairn::security {
namespace oauth_test {

using ::testing::HasSubstr;
using namespace std::chrono_literals;
using namespace std::string_literals;

std::string encoded(BytesView bytes) {
  std::string text = to_base64(bytes);
  std::erase(text, '=');
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}
std::string encoded(std::string_view text) { return encoded(as_bytes(text)); }

Bytes padded(const BIGNUM* number, int size) {
  Bytes bytes(static_cast<std::size_t>(size));
  BN_bn2binpad(number, reinterpret_cast<unsigned char*>(bytes.data()), size);
  return bytes;
}

/// Signs with ES256 unless it has the bits of an RSA key.
class Issuer {
 public:
  explicit Issuer(std::size_t rsa_bits = 0)
      : is_rsa_(rsa_bits != 0),
        key_(is_rsa_ ? EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", rsa_bits)
                     : EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")) {}

  std::string public_key(std::string_view more = R"("kid":"one")") const {
    if (is_rsa_) {
      return fmt::format(R"({{"kty":"RSA","n":"{}","e":"AQAB",{}}})", number(OSSL_PKEY_PARAM_RSA_N),
                         more);
    }
    return fmt::format(R"({{"kty":"EC","crv":"P-256","x":"{}","y":"{}",{}}})",
                       number(OSSL_PKEY_PARAM_EC_PUB_X), number(OSSL_PKEY_PARAM_EC_PUB_Y), more);
  }

  std::string sign(std::string_view claims,
                   std::string_view header = R"({"alg":"ES256","kid":"one"})") const {
    const std::string text = encoded(header) + "." + encoded(claims);
    const std::unique_ptr<EVP_MD_CTX, FreeBy<EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
    EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key_.get());
    Bytes signature(512);
    std::size_t size = signature.size();
    auto* into = reinterpret_cast<unsigned char*>(signature.data());
    EVP_DigestSign(context.get(), into, &size, reinterpret_cast<const unsigned char*>(text.data()),
                   text.size());
    signature.resize(size);
    if (!is_rsa_) {
      const unsigned char* from = into;
      const std::unique_ptr<ECDSA_SIG, FreeBy<ECDSA_SIG_free>> pair(
          d2i_ECDSA_SIG(nullptr, &from, static_cast<long>(size)));
      signature = padded(ECDSA_SIG_get0_r(pair.get()), 32);
      append(signature, padded(ECDSA_SIG_get0_s(pair.get()), 32));
    }
    return text + "." + encoded(signature);
  }

 private:
  std::string number(const char* name) const {
    BIGNUM* value = nullptr;
    EVP_PKEY_get_bn_param(key_.get(), name, &value);
    const std::string text = encoded(padded(value, BN_num_bytes(value)));
    BN_free(value);
    return text;
  }

  bool is_rsa_;
  KeyPtr key_;
};

KeySet set_of(const std::string& keys) { return *KeySet::parse(R"({"keys":[)" + keys + "]}"); }

struct Tokens : ::testing::Test {
  /// Returns the subject, or the reason why the token is rejected.
  std::string verdict(const std::string& token) {
    const auto bearer = verify_token(token, keys, rules, now);
    return bearer ? bearer->subject : bearer.error().why;
  }
  std::string verdict_on(std::string_view claims) { return verdict(issuer.sign(claims)); }

  static constexpr std::string_view sound =
      R"({"iss":"us","aud":"kafka","sub":"alice","exp":2000})";
  Issuer issuer;
  KeySet keys = set_of(issuer.public_key());
  TokenRules rules{.issuer = "us", .audiences = {"cairn", "kafka"}, .clock_skew = 30s};
  WallTime now{1000s};
};

TEST_F(Tokens, name_their_subject_until_they_end) {
  const auto bearer = verify_token(issuer.sign(sound), keys, rules, now);
  ASSERT_TRUE(bearer) << bearer.error().why;
  EXPECT_EQ(bearer->subject, "alice");
  EXPECT_EQ(bearer->ends, WallTime(2000s));
  EXPECT_EQ(claimed_end(issuer.sign(sound)), WallTime(2000s));
  rules.subject_claim = "azp";
  EXPECT_EQ(verdict_on(R"({"iss":"us","aud":["x","cairn"],"azp":"bob","exp":1e30})"), "bob");
}

TEST_F(Tokens, without_a_signature_are_refused_CVE_2026_110985_CVE_2026_33557) {
  for (const char* algorithm : {"none", "None", "HS256", ""}) {
    const std::string header = fmt::format(R"({{"alg":"{}","kid":"one"}})", algorithm);
    const std::string text = encoded(header) + "." + encoded(sound);
    EXPECT_THAT(verdict(text + "."), HasSubstr("its algorithm"));
    const Bytes by_public_key =
        hmac(Digest::sha_256, as_bytes(issuer.public_key()), as_bytes(text));
    EXPECT_THAT(verdict(text + "." + encoded(by_public_key)), HasSubstr("its algorithm"));
  }
  const std::string token = issuer.sign(sound);
  const std::string text = token.substr(0, token.rfind('.') + 1);
  EXPECT_EQ(verdict(text), "its signature is invalid");
  EXPECT_EQ(verdict(text + encoded(Bytes(64))), "its signature is invalid") << "r = s = 0";
  keys = set_of("");
  EXPECT_THAT(verdict(token), HasSubstr("is not in the JWKS"));
}

TEST_F(Tokens, with_any_character_changed_are_refused) {
  const std::string token = issuer.sign(sound);
  for (std::size_t at = 0; at + 1 < token.size(); ++at) {  // the last one has bits to spare
    std::string changed = token;
    changed[at] = changed[at] == 'A' ? 'B' : 'A';
    EXPECT_FALSE(verify_token(changed, keys, rules, now)) << at;
  }
}

TEST_F(Tokens, of_another_key_are_refused_though_they_bring_it_along) {
  const Issuer other;
  const std::string header = R"({"alg":"ES256","kid":"one","jwk":)" + other.public_key() + "}";
  EXPECT_FALSE(verify_token(other.sign(sound, header), keys, rules, now).error().lacks_key);
  const std::string newer = other.sign(sound, R"({"alg":"ES256","kid":"two"})");
  EXPECT_TRUE(verify_token(newer, keys, rules, now).error().lacks_key);
  keys = set_of(issuer.public_key() + "," + other.public_key(R"("kid":"two")"));
  EXPECT_EQ(verdict(newer), "alice");
  EXPECT_EQ(verdict(other.sign(sound, R"({"alg":"ES256"})")), "alice") << "each key is tried";
  EXPECT_THAT(verdict(issuer.sign(sound, R"({"alg":"ES256","crit":["b64"]})")), HasSubstr("crit"));
}

TEST_F(Tokens, for_others_are_refused_CVE_2026_110952) {
  EXPECT_THAT(verdict_on(R"({"iss":"they","aud":"kafka","sub":"a","exp":2000})"),
              HasSubstr("issuer is 'they'"));
  EXPECT_THAT(verdict_on(R"({"aud":"kafka","sub":"a","exp":2000})"), HasSubstr("issuer"));
  for (const char* audience : {R"("mail")", R"(["mail",1])", R"({"a":"kafka"})", "null"}) {
    EXPECT_THAT(
        verdict_on(fmt::format(R"({{"iss":"us","aud":{},"sub":"a","exp":2000}})", audience)),
        HasSubstr("audience"));
  }
  EXPECT_THAT(verdict_on(R"({"iss":"us","sub":"a","exp":2000})"), HasSubstr("audience"));
}

TEST_F(Tokens, hold_between_their_times_and_the_skew_of_clocks) {
  const auto with = [&](std::string_view times) {
    return verdict_on(fmt::format(R"({{"iss":"us","aud":"kafka","sub":"a"{}}})", times));
  };
  EXPECT_EQ(with(R"(,"exp":971)"), "a");
  EXPECT_EQ(with(R"(,"exp":970)"), "it expired 30 s ago");
  EXPECT_THAT(with(""), HasSubstr("no expiry time"));
  EXPECT_THAT(with(R"(,"exp":"2000")"), HasSubstr("no expiry time"));
  EXPECT_EQ(with(R"(,"exp":2000,"nbf":1030)"), "a");
  EXPECT_THAT(with(R"(,"exp":2000,"nbf":1031)"), HasSubstr("not valid yet"));
  EXPECT_THAT(with(R"(,"exp":2000,"nbf":"soon")"), HasSubstr("not valid yet"));
}

TEST_F(Tokens, need_a_subject_that_can_be_a_name) {
  for (const char* subject : {R"("")", "7", R"("a\nb")", R"("a\u0000")"}) {
    EXPECT_THAT(
        verdict_on(fmt::format(R"({{"iss":"us","aud":"kafka","sub":{},"exp":2000}})", subject)),
        HasSubstr("not a valid user name"));
  }
}

TEST_F(Tokens, by_rsa_count_with_the_algorithm_of_their_key_alone) {
  const Issuer rsa(2048);
  const std::string token = rsa.sign(sound, R"({"alg":"RS256","kid":"one"})");
  EXPECT_EQ(verdict(token), "its signature is invalid") << "the key of that id is one of ECDSA";
  keys = set_of(rsa.public_key());
  EXPECT_EQ(verdict(token), "alice");
  keys = set_of(rsa.public_key(R"("kid":"one","alg":"PS256")"));
  EXPECT_EQ(verdict(token), "its signature is invalid");
}

TEST(KeySet, leaves_out_what_cannot_vouch_for_a_token) {
  const Issuer issuer;
  for (const std::string& key :
       {Issuer(1024).public_key(), issuer.public_key(R"("use":"enc")"),
        issuer.public_key(R"("key_ops":["encrypt"])"), R"({"kty":"oct","k":"c2VjcmV0"})"s,
        R"({"kty":"EC","crv":"P-256","x":"AQ","y":"AQ"})"s, R"({"kty":"EC","crv":"RSA"})"s, "7"s}) {
    EXPECT_TRUE(set_of(key).keys().empty()) << key;
  }
  EXPECT_EQ(set_of(issuer.public_key(R"("use":"sig","key_ops":["verify"])")).keys().size(), 1u);
  for (const char* text : {"", "[]", "<html>", R"({"keys":7})"}) EXPECT_FALSE(KeySet::parse(text));
}

std::unique_ptr<SaslServer> server() {
  return serve_oauthbearer([](std::string_view token) -> Result<Bearer> {
    if (token != "good") return invalid("it is bad");
    return Bearer{"a,b", WallTime(5s)};
  });
}
SaslStep step_at(std::string message) {
  std::ranges::replace(message, '|', '\x01');
  return server()->take(as_bytes(message));
}

TEST(OAuthBearer, logs_in_with_one_message) {
  const auto client = log_in_by_token({"good"}, {{"pool", "7"}});
  const SaslStep step = server()->take(client->first());
  EXPECT_EQ(step.user, "a,b");
  EXPECT_EQ(step.ends, WallTime(5s));
  EXPECT_EQ(client->next(step.answer), std::nullopt);
  EXPECT_EQ(step_at("n,a=a=2Cb,|host=x|auth=bEARER  good||").user, "a,b");
}

TEST(OAuthBearer, refuses_in_two_trips_and_allows_no_second_attempt) {
  const auto serving = server();
  const auto client = log_in_by_token({"bad"}, {});
  const SaslStep first = serving->take(client->first());
  EXPECT_EQ(as_text(first.answer), R"({"status":"invalid_token"})");
  EXPECT_EQ(first.user + first.refusal, "");
  EXPECT_THAT(first.cause, HasSubstr("it is bad"));
  EXPECT_FALSE(client->next(first.answer));
  const SaslStep second = serving->take(log_in_by_token({"good"}, {})->first());
  EXPECT_EQ(second.user, "");
  EXPECT_THAT(second.refusal, HasSubstr("invalid_token"));
}

TEST(OAuthBearer, refuses_other_names_and_what_it_cannot_read) {
  for (const char* message :
       {"n,a=admin,|auth=Bearer good||", "", "n,|", "n,,|", "n,,||", "y,,|auth=Bearer good||",
        "n,,|auth=Bearer good|", "n,,|auth=Basic good||", "n,,|auth=Bearer ||",
        "n,,|auth=Bearer bad|auth=Bearer good||"}) {
    const SaslStep step = step_at(message);
    EXPECT_EQ(step.user, "") << message;
    EXPECT_NE(step.refusal, "") << message;
  }
}

Keys keys_of(std::map<std::string, std::string, std::less<>> values) {
  return [values](std::string_view key) {
    const auto found = values.find(key.starts_with("sasl.oauthbearer.") ? key.substr(17) : key);
    return found == values.end() ? std::nullopt : std::optional(found->second);
  };
}

TEST(OAuthSettings, of_a_listener_need_keys_issuer_and_audience_CVE_2026_110985_CVE_2026_110952) {
  std::map<std::string, std::string, std::less<>> values;
  const auto trouble = [&]() -> std::string {
    const auto rules = read_oauth_rules(keys_of(values), {});
    return rules ? "" : rules.error().message();
  };
  EXPECT_THAT(trouble(), HasSubstr("jwks.endpoint.url is not set"));
  values["jwks.endpoint.url"] = "https://id.example/keys";
  EXPECT_THAT(trouble(), HasSubstr("expected.issuer is not set"));
  values["expected.issuer"] = "us";
  values["expected.audience"] = " ";
  EXPECT_THAT(trouble(), HasSubstr("expected.audience is not set"));
  values["allow.unverified.audience"] = "true";
  EXPECT_EQ(trouble(), "");
}

TEST(OAuthSettings, of_a_client_make_its_request) {
  const auto login = read_login(
      keys_of(
          {{"token.endpoint.url", "http://id.example/token"},
           {"sasl.jaas.config",
            R"(a.OAuthBearerLoginModule required clientId="app" clientSecret="s" scope="a b" extension_pool="7";)"}}),
      "sasl.mechanism", "OAUTHBEARER");
  ASSERT_TRUE(login) << login.error();
  const TokenRequest request = token_request(std::get<OAuthLogin>(*login));
  EXPECT_EQ(request.authorization.value, "Basic YXBwOnM=");
  EXPECT_EQ(request.form, "grant_type=client_credentials&scope=a+b");
  EXPECT_EQ(std::get<OAuthLogin>(*login).extensions.at("pool"), "7");
  EXPECT_THAT(read_oauth_login(keys_of({{"token.endpoint.url", "http://id.example"}}), {}).error(),
              HasSubstr("clientId"));
}

TEST(IssuedTokens, are_parsed_from_responses_and_from_files) {
  const auto issued = token_in_answer(R"({"access_token":"abc","expires_in":60})", WallTime(5s));
  EXPECT_EQ(issued->token.value, "abc");
  EXPECT_EQ(issued->ends, WallTime(65s));
  EXPECT_THAT(token_in_answer(R"({"error":"invalid_client"})", {}).error().message(),
              HasSubstr("invalid_client"));
  EXPECT_FALSE(token_in_answer("{\"access_token\":\"a\\u0001b\"}", {}));
  for (const std::string& text : {"abc"s,
                                  "\xef\xbb\xbf"
                                  "abc\r\n\r\n"s,
                                  "\xff\xfe"
                                  "a\0b\0c\0\n\0"s}) {
    EXPECT_EQ(token_in_file(text)->token.value, "abc");
  }
  EXPECT_FALSE(token_in_file("\n"));
  EXPECT_FALSE(token_in_file("a\nb"));
}

TEST(Url, names_a_host_or_a_file) {
  const auto parts = [](std::string_view text) {
    const auto url = Url::parse(text);
    return url ? fmt::format("{} {} {}", url->host, url->port, url->path) : "refused";
  };
  EXPECT_EQ(parts("https://id.example/a/b?c=d#e"), "id.example 443 /a/b?c=d");
  EXPECT_EQ(parts("http://[::1]:8080?x"), "::1 8080 /?x");
  EXPECT_EQ(parts("http://[::1]"), "::1 80 /");
  EXPECT_EQ(parts("file:///etc/my%20keys%2"), " 0 /etc/my keys%2");
  EXPECT_EQ(parts("file:/keys"), " 0 /keys");
  for (const char* text : {"/keys", "ftp://a", "http://", "http://a:0", "http://a:99999",
                           "http://u:p@a", "http://a/b\r\nc", "file:"}) {
    EXPECT_EQ(parts(text), "refused") << text;
  }
}

}  // namespace oauth_test
}  // namespace cairn::security
