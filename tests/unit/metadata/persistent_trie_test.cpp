// SPDX-License-Identifier: Apache-2.0
#include <map>

#include <gtest/gtest.h>

#include <cairn/base/random.hpp>
#include <cairn/metadata/persistent_trie.hpp>

namespace cairn::metadata {
namespace persistent_trie_test {

using Trie = PersistentTrie<int>;
using Plain = std::map<std::string, int>;

Plain content(const Trie& trie) {
  Plain all;
  trie.for_each([&](std::string_view key, int value) {
    EXPECT_TRUE(all.emplace(key, value).second) << key;
    return true;
  });
  return all;
}

Plain prefixes(const Trie& trie, std::string_view text) {
  Plain found;
  trie.for_prefixes(text, [&](std::string_view prefix, int value) {
    found.emplace(prefix, value);
    return true;
  });
  return found;
}

TEST(PersistentTrie, agrees_with_a_plain_map_and_copies_see_no_later_changes) {
  Random random(3);
  const auto some_text = [&] {
    std::string text;
    for (std::uint64_t i = random.below(7); i > 0; --i) text += "ab\xff"[random.below(3)];
    return text;
  };
  Trie trie;
  Plain plain;
  std::vector<std::pair<Trie, Plain>> copies;
  for (int step = 0; step < 5'000; ++step) {
    const std::string key = some_text();
    if (random.chance(0.5)) {
      trie.erase(key);
      plain.erase(key);
    } else {
      trie.own(key) = plain[key] = step;
    }
    ASSERT_EQ(trie.empty(), plain.empty());
    const std::string text = some_text();
    Plain expected;
    for (const auto& [prefix, value] : plain) {
      if (text.starts_with(prefix)) expected.emplace(prefix, value);
    }
    ASSERT_EQ(prefixes(trie, text), expected) << text;
    ASSERT_EQ(trie.find(text) != nullptr, plain.contains(text)) << text;
    if (random.chance(0.01)) copies.emplace_back(trie, plain);
  }
  for (const auto& [copy, then] : copies) EXPECT_EQ(content(copy), then);
  for (const auto& [key, value] : Plain(plain)) trie.erase(key);
  EXPECT_TRUE(trie.empty());
}

TEST(PersistentTrie, stops_when_requested) {
  Trie trie;
  for (const char* key : {"a", "ab", "abc"}) trie.own(key) = 1;
  int seen = 0;
  trie.for_prefixes("abcd", [&](std::string_view, int) { return ++seen < 2; });
  trie.for_each([&](std::string_view, int) { return ++seen < 3; });
  EXPECT_EQ(seen, 3);
}

}  // namespace persistent_trie_test
}  // namespace cairn::metadata
