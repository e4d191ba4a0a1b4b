// SPDX-License-Identifier: Apache-2.0
#include "mutants.hpp"

#include <array>
#include <cstdio>
#include <cstdlib>

#include <sys/wait.h>
#include <unistd.h>

#include <cairn/base/mutant.hpp>

#include "../unit/storage/cleaning_model.hpp"

namespace cairn::simulation {
namespace {

constexpr int cleaning_steps = 60;
constexpr Duration short_run = std::chrono::seconds(15);

constexpr std::array all_mutants{
    Mutant{"B1", RunKind::backup, "a cut is exact only if no commit was under way"},
    Mutant{"B2", RunKind::other, "a cut reads the groups' offsets before the records"},
    Mutant{"B3", RunKind::other, "every broker confirms the leaders of a cut"},
    Mutant{"B4", RunKind::backup, "a restore drops aborted transactions"},
    Mutant{"B5", RunKind::backup, "a restore drops open transactions"},
    Mutant{"B6", RunKind::backup, "a transaction's offsets count only after its commit"},
    Mutant{"B7", RunKind::backup, "the packs of an interrupted writer are not used"},
    Mutant{"B8", RunKind::backup, "prune keeps the records of its oldest point"},
    Mutant{"B9", RunKind::other, "a cut that compaction has passed is not exact"},
    Mutant{"D1", RunKind::disks,
           "a replica that cannot prove its log does not lead on its own report"},
    Mutant{"D2", RunKind::disks, "the replica with the most complete log is elected"},
    Mutant{"D3", RunKind::disks, "a replica that knows of a loss does not count as proven"},
    Mutant{"D4", RunKind::disks, "an unhealthy disk loses leadership and ISR membership"},
    Mutant{"D5", RunKind::disks, "partitions leave a disk only for enough better replicas"},
    Mutant{"D6", RunKind::disks, "a replica leaves the ISR before it is rebuilt"},
    Mutant{"D7", RunKind::other, "a patch is written only if it holds the same batches"},
    Mutant{"D8", RunKind::disks, "recovery remembers that records were lost"},
    Mutant{"D9", RunKind::disks, "a corrupt batch is not served or replicated"},
    Mutant{"D10", RunKind::disks, "a withdrawn broker closes its client connections"},
    Mutant{"D11", RunKind::disks,
           "a controller that lost metadata does not vote until it recovers"},
    Mutant{"D12", RunKind::other, "corrupt metadata is not served or replayed"},
    Mutant{"D13", RunKind::disks, "the leader epochs confirm a checkpointed log start offset"},
    Mutant{"F1", RunKind::storage, "a reset accepts that another task has removed a file"},
    Mutant{"F2", RunKind::other, "a log is not flushed while it is reset"},
    Mutant{"F3", RunKind::other, "preallocated space is returned before a write is rejected"},
    Mutant{"F4", RunKind::other, "the remote log metadata may use the disk's reserve"},
    Mutant{"G1", RunKind::consumer_groups, "a partition moves only after its owner released it"},
    Mutant{"G2", RunKind::consumer_groups, "each heartbeat renews a consumer's session"},
    Mutant{"G3", RunKind::consumer_groups, "a new coordinator expires the consumers it loaded"},
    Mutant{"G4", RunKind::consumer_groups, "a removed consumer cannot commit offsets"},
    Mutant{"G5", RunKind::streams_groups, "a task moves only after its owner released it"},
    Mutant{"G6", RunKind::streams_groups, "tasks are sent again after a lost response"},
    Mutant{"G7", RunKind::streams_groups,
           "a new coordinator expires the streams members it loaded"},
    Mutant{"I6-duplicate", RunKind::node, "a batch that was sent again is recognised"},
    Mutant{"I6-recall", RunKind::node, "a start looks for earlier batches in the log's tail"},
    Mutant{"I6-refused", RunKind::other, "what follows a refused batch is refused with it"},
    Mutant{"J1", RunKind::storage, "a corrupt journal record is not replayed"},
    Mutant{"J2", RunKind::storage, "a journal write that failed makes nothing durable"},
    Mutant{"J3", RunKind::storage,
           "segments are flushed before the journal releases their records"},
    Mutant{"J4", RunKind::storage, "segments are flushed before a replay removes the journal"},
    Mutant{"J5", RunKind::storage, "released journal records are not replayed"},
    Mutant{"J6", RunKind::storage, "an append that the journal did not take is flushed"},
    Mutant{"J7", RunKind::storage, "the journal does not vouch for names or earlier segments"},
    Mutant{"J8", RunKind::storage, "a log's journal records are released before its removal"},
    Mutant{"J9", RunKind::storage, "a log's journal records are released before a truncation"},
    Mutant{"J10", RunKind::storage, "a segment's journal records are released before its cleaning"},
    Mutant{"J11", RunKind::storage, "a log's journal records are released before it moves"},
    Mutant{"J12", RunKind::storage, "a failed write-back counts as a failed flush"},
    Mutant{"J15", RunKind::storage, "a journal record counts only with all earlier ones"},
    Mutant{"J16", RunKind::storage, "an extent is reused only after its writes have ended"},
    Mutant{"J17", RunKind::storage, "a hole among overlapping journal writes is not corruption"},
    Mutant{"J18", RunKind::storage, "a corrupt journal record hides no other record"},
    Mutant{"L1", RunKind::replicas, "a follower truncates by epochs, not to its high watermark"},
    Mutant{"L2", RunKind::replicas, "truncation goes on to the largest common epoch"},
    Mutant{"L3", RunKind::replicas, "a follower whose log diverges makes no progress"},
    Mutant{"L4", RunKind::replicas, "a deposed leader truncates before it takes a high watermark"},
    Mutant{"L5", RunKind::cluster, "who may lack unflushed records is eligible no more"},
    Mutant{"L6", RunKind::cluster, "an ISR names its members' broker epochs"},
    Mutant{"L6-epoch", RunKind::cluster, "nobody joins an ISR by the epoch of an earlier life"},
    Mutant{"L6-fenced", RunKind::cluster, "nobody joins an ISR who is fenced"},
    Mutant{"L8", RunKind::replicas,
           "the high watermark counts the in-sync replicas that are proposed"},
    Mutant{"L9", RunKind::node, "the high watermark counts what is flushed only"},
    Mutant{"L10", RunKind::storage, "a flush that began beside a truncation counts for nothing"},
    Mutant{"L10-answer", RunKind::quorum, "who leads no more confirms nothing of before"},
    Mutant{"L9-early", RunKind::replicas, "of an early fetch, only the durable offset counts"},
    Mutant{"L9-follower", RunKind::replicas, "a follower reports what is flushed only"},
    Mutant{"L9-quorum", RunKind::quorum,
           "a voter flushes metadata before it says that it has them"},
    Mutant{"L11", RunKind::replicas, "no latest offset until the epoch's start is committed"},
    Mutant{"L11-fenced", RunKind::other, "no client is sent to a fenced broker"},
    Mutant{"L12", RunKind::replicas, "metadata that is not newer changes no leader"},
    Mutant{"L13", RunKind::quorum, "a leader that lost its majority resigns"},
    Mutant{"L13-change", RunKind::quorum, "one change of the voters at a time"},
    Mutant{"L13-committed", RunKind::quorum, "committed metadata are not cut off"},
    Mutant{"L13-directory", RunKind::quorum, "a voter that lost its disk has no vote"},
    Mutant{"L14", RunKind::replicas, "a fetch reads the high watermark once"},
    Mutant{"L24", RunKind::node, "offsets of a group that has members do not expire"},
    Mutant{"L25", RunKind::cluster, "a coordinator answers once it has loaded"},
    Mutant{"L26", RunKind::other, "a claim of an older generation does not count"},
    Mutant{"L27", RunKind::storage, "a log whose disk failed takes nothing more"},
    Mutant{"L27-end", RunKind::storage, "what a refused append has written is cut off"},
    Mutant{"L28", RunKind::storage, "a new segment's name is flushed before it counts"},
    Mutant{"L28-rename", RunKind::storage, "a file is flushed before it takes another's name"},
    Mutant{"L29", RunKind::storage, "the clean marker goes before anything is loaded"},
    Mutant{"L30-entry", RunKind::storage, "recovery begins at an entry only if a batch is there"},
    Mutant{"L31", RunKind::storage, "a failed flush ends the log; it is not tried again"},
    Mutant{"L32", RunKind::storage, "one change of a log at a time"},
    Mutant{"L32-cleaning", RunKind::storage, "a cleaning ends where the log was cut meanwhile"},
    Mutant{"L32-following", RunKind::other, "no leader is told the end of a log that is cut"},
    Mutant{"L33-aborted-keys", RunKind::cleaning, "aborted records supersede nothing"},
    Mutant{"L33-control-keys", RunKind::other, "control records supersede nothing"},
    Mutant{"L33-flushed", RunKind::cleaning, "nothing that a crash may take is cleaned"},
    Mutant{"L33-high-watermark", RunKind::other, "nothing above the high watermark is cleaned"},
    Mutant{"L33-lag", RunKind::other, "nothing younger than min.compaction.lag.ms is cleaned"},
    Mutant{"L33-last-batch", RunKind::other, "the last batch of what is cleaned stays"},
    Mutant{"L33-last-stable", RunKind::cleaning, "nothing above the last stable offset is cleaned"},
    Mutant{"L33-marker", RunKind::cleaning, "a marker stays as long as its data"},
    Mutant{"L33-marker-horizon", RunKind::other, "a marker stays delete.retention.ms"},
    Mutant{"L33-roll", RunKind::cleaning, "a compacted segment is flushed before the next begins"},
    Mutant{"L33-sequence", RunKind::storage, "the last batch of each producer stays"},
    Mutant{"L33-snapshot", RunKind::cleaning, "a start keeps producers whose batches are gone"},
    Mutant{"L33-snapshot-sync", RunKind::storage, "producers are flushed before their batches go"},
    Mutant{"L33-swap-readers", RunKind::storage, "a reader looks again after a swap"},
    Mutant{"L33-swap-sync", RunKind::cleaning, "a swap is flushed step by step"},
    Mutant{"L33-tombstone", RunKind::storage, "a tombstone stays delete.retention.ms"},
    Mutant{"L34", RunKind::storage, "retention stops at the high watermark"},
    Mutant{"L35", RunKind::storage, "clients leave a reserve of space to internal topics"},
    Mutant{"L35-offline", RunKind::storage, "what lies in an offline directory is not begun anew"},
    Mutant{"L36", RunKind::quorum, "a metadata snapshot is applied at start"},
    Mutant{"L37", RunKind::cluster, "a partition's directory belongs to a topic id"},
    Mutant{"L39", RunKind::storage, "a batch whose CRC is wrong ends the log"},
    Mutant{"L39-hole", RunKind::storage, "a segment behind a hole does not count"},
    Mutant{"L40-answer", RunKind::silence, "a broker whose process answers is not lost"},
    Mutant{"L40-others", RunKind::silence, "a broker is not lost while others are as slow"},
    Mutant{"L40-pause", RunKind::silence, "a controller counts no time in which it stood still"},
    Mutant{"L40-late", RunKind::silence, "a session that seems over is looked at twice"},
    Mutant{"L41", RunKind::other, "a broker that stood still learns who leads, then takes records"},
    Mutant{"L42", RunKind::other, "all of the ISR confirm a leader that answers from memory"},
    Mutant{"L42-eligible", RunKind::other,
           "below the minimal ISR the controller confirms a leader"},
    Mutant{"P1", RunKind::operations,
           "__remote_log_metadata gets no partitions while it is in use"},
    Mutant{"P2", RunKind::operations, "__remote_log_metadata is not deleted while it is in use"},
    Mutant{"P3", RunKind::operations, "DeleteRecords does not truncate __remote_log_metadata"},
    Mutant{"P4", RunKind::operations,
           "no change of settings lets __remote_log_metadata lose records"},
    Mutant{"P5", RunKind::operations, "__remote_log_metadata is created only with safe settings"},
    Mutant{"P6", RunKind::operations, "a topic is tiered only if __remote_log_metadata is safe"},
    Mutant{"P7", RunKind::operations,
           "a reassignment leaves __remote_log_metadata enough replicas"},
    Mutant{"P8", RunKind::operations,
           "the replicas of __remote_log_metadata grow with the cluster"},
    Mutant{"P9", RunKind::operations,
           "__remote_log_metadata gets the safe overrides that it lacks"},
    Mutant{"P10", RunKind::other, "a broker without a store gets no tiered replica"},
    Mutant{"P11", RunKind::other, "__remote_log_metadata takes no foreign records"},
    Mutant{"P12", RunKind::operations, "a protected topic is not deleted"},
    Mutant{"P13", RunKind::other, "__remote_log_metadata is deleted only if it lists no segment"},
    Mutant{"P14", RunKind::other, "__remote_log_metadata keeps the records of deleted topics"},
    Mutant{"P15", RunKind::other, "a service keeps no data in its private /tmp"},
    Mutant{"Q1", RunKind::share_groups, "a record is not delivered beyond the delivery limit"},
    Mutant{"Q2", RunKind::share_groups, "a record at the delivery limit becomes a dead letter"},
    Mutant{"Q3", RunKind::share_groups, "a new leader writes the pending dead letters"},
    Mutant{"Q4", RunKind::share_groups, "a new leader does not deliver finished records"},
    Mutant{"Q5", RunKind::other, "a replaced leader cannot store acknowledgements"},
    Mutant{"Q6", RunKind::share_groups, "dead letters are read up to the log end"},
    Mutant{"Q7", RunKind::other, "a replaced leader leaves unreadable dead letters to the next"},
    Mutant{"S1", RunKind::cluster, "a checkpoint says what all data shards have"},
    Mutant{"S2", RunKind::cluster, "a request goes to the data shard that owns what it names"},
    Mutant{"S3", RunKind::other, "a session keeps an unknown topic ID on every shard"},
    Mutant{"STOP1", RunKind::operations, "a node that `can-stop` cannot reach is still needed"},
    Mutant{"STOP2", RunKind::other, "a replica on a full or unknown disk replaces no other"},
    Mutant{"STOP3", RunKind::other, "without a controller, an unreachable broker may not stop"},
    Mutant{"STOP4", RunKind::other, "a quorum leader without a majority permits no stop"},
    Mutant{"STOP5", RunKind::other, "stale metadata permits no stop"},
    Mutant{"STOP6", RunKind::other, "only refused connections show that a cluster is down"},
    Mutant{"T1", RunKind::transactions, "markers wait for the commit of the decision"},
    Mutant{"T2", RunKind::transactions, "the end of a transaction is told once it is committed"},
    Mutant{"T3", RunKind::transactions, "the next transaction waits for the markers of the last"},
    Mutant{"T4", RunKind::transactions, "a transaction belongs to one epoch of its producer"},
    Mutant{"T5", RunKind::transactions, "a marker takes the guard of the transaction that it ends"},
    Mutant{"T6", RunKind::transactions, "a partition takes nothing from an earlier epoch"},
    Mutant{"T7", RunKind::transactions, "a transaction can be read once its marker is committed"},
    Mutant{"T8", RunKind::transactions, "a partition takes no transaction that is not confirmed"},
    Mutant{"T9", RunKind::transactions, "offsets of an aborted transaction do not count"},
    Mutant{"T10", RunKind::other, "a coordinator that writes nothing makes sure that it leads"},
    Mutant{"U1", RunKind::tiering, "local retention keeps what is not uploaded"},
    Mutant{"U2", RunKind::tiering, "local retention keeps the log start"},
    Mutant{"U3", RunKind::other, "a restarted follower's state is durable before its log"},
    Mutant{"U4", RunKind::tiering, "recovery keeps a log start in the remote tier"},
    Mutant{"U5", RunKind::other, "a remote segment of a discarded branch is not read"},
    Mutant{"U6", RunKind::other, "an unfinished upload stays until it is replaced"},
    Mutant{"U7", RunKind::other, "a replaced upload is deleted"},
    Mutant{"U8", RunKind::tiering, "a downloaded batch's checksum is verified"},
    Mutant{"U9", RunKind::other, "a completion can fail with status 200"},
    Mutant{"U10", RunKind::other, "an abandoned multipart upload is aborted"},
    Mutant{"U11", RunKind::other, "skipped remote log metadata is read again"},
    Mutant{"U12", RunKind::other, "a topic counts as deleted only with proof"},
    Mutant{"U13", RunKind::tiering, "a remote read includes the local aborts"},
    Mutant{"U14", RunKind::tiering, "a deletion is finished only after it has succeeded"},
    Mutant{"U15", RunKind::tiering, "the segments of a deleted topic are deleted"},
    Mutant{"U16", RunKind::tiering, "a restarted follower takes the producer state"},
    Mutant{"U18", RunKind::other, "a deleted segment proves only its deleter's log start"},
    Mutant{"U19", RunKind::operations, "retention stops at records that the metadata lacks"},
    Mutant{"U20", RunKind::operations, "missing remote log metadata moves no log start"},
    Mutant{"U21", RunKind::other, "a topic that rescued metadata lacks keeps its remote segments"},
    Mutant{"U22", RunKind::operations, "a local segment is deleted only after its copy was found"},
    Mutant{"U23", RunKind::operations, "a copy of a cluster does not change the store"},
    Mutant{"U24", RunKind::other, "all segments of a deletion become unreadable at once"},
    Mutant{"U25", RunKind::operations,
           "a follower verifies its records' copies before it restarts"},
    Mutant{"U26", RunKind::other, "retention stops if the settings change during its pass"},
    Mutant{"U27", RunKind::operations, "a deletion from before tiering was enabled again is void"},
    Mutant{"U28", RunKind::other, "a rebuild lists no segment of an abandoned history"},
    Mutant{"U29", RunKind::other, "the folder beneath a missing mount is not used as the store"},
    Mutant{"U30", RunKind::other, "only complete metadata proves that nothing was uploaded"},
    Mutant{"U31", RunKind::other, "an object is blamed only after the store's probe has passed"},
    Mutant{"U32", RunKind::other, "a broker without its history takes no unmarked store"},
    Mutant{"U33", RunKind::other, "a store whose owner mark has vanished is not used"},
    Mutant{"Z1", RunKind::other, "a truncation does not reach pages that a socket refers to"},
    Mutant{"Z2", RunKind::other, "a rolled segment that was modified is checksummed again"},
    Mutant{"Z3", RunKind::other, "bytes that left the page cache are checksummed again"},
    Mutant{"M1", RunKind::twins,
           "a replica that is being added does not raise min.insync.replicas"},
    Mutant{"M2", RunKind::twins, "a planned change of leader is a handover"},
    Mutant{"M3", RunKind::other, "a tombstone stays while a replica is out of sync"},
    Mutant{"M4", RunKind::other, "a new copy of a compacted log comes from one leader"},
    Mutant{"M5", RunKind::other, "directories on one file system share its free space"},
    Mutant{"M6", RunKind::other, "a rack that returns gets its replicas back"},
    Mutant{"M7", RunKind::other, "a stray is deleted only if the leader has its records"},
    Mutant{"K1", RunKind::other, "a stray whose log end is unknown is kept"},
    Mutant{"K2", RunKind::other, "any in-sync replica can show that a stray has other records"},
    Mutant{"K3", RunKind::other, "a moved replica with saved records is kept as a stray"},
    Mutant{"K4", RunKind::other,
           "a moved replica that may have missed an election is kept as a stray"},
    Mutant{"K5", RunKind::other, "a replica that may have missed a tombstone is rebuilt"},
    Mutant{"K6", RunKind::other, "a log that was opened may lack tombstones up to its end"},
    Mutant{"K7", RunKind::other, "a leader without a removal bound may have removed any tombstone"},
    Mutant{"K8", RunKind::other, "a copy inherits the removal bound of its leader"},
    Mutant{"K9", RunKind::other, "a resumed move that may have missed a tombstone starts again"},
    Mutant{"K10", RunKind::other, "an expired tombstone or marker raises the removal bound"},
    Mutant{"K11", RunKind::other,
           "a tombstone stays if a replica falls behind during the cleaning"},
    Mutant{"K12", RunKind::other, "the cleaner detects a clean point that skips a tombstone"},
    Mutant{"K13", RunKind::other, "the cleaner detects a missing transaction index"},
    Mutant{"K14", RunKind::other, "a follower does not truncate to an unknown offset"},
};

std::string clean_once(std::uint64_t seed) {
  storage::testing::CleaningModel model(seed);
  for (int i = 0; i < cleaning_steps; ++i) {
    std::string wrong = model.step();
    if (!wrong.empty()) return wrong;
  }
  return "";
}

std::string first_line(const RunResult& result) {
  if (result.violations.empty()) return "";
  const Violation& first = result.violations.front();
  const std::string text = fmt::format("{}: {}", first.invariant, first.what);
  return text.substr(0, text.find('\n'));
}

std::string break_once(RunKind kind, std::uint64_t seed) {
  if (kind == RunKind::cleaning) return clean_once(seed);
  RunOptions options{.seed = seed};
  if (kind != RunKind::node) options.faulty = short_run;
  return first_line(std::ranges::find(simulated_kinds(), kind, &SimulatedKind::kind)->run(options));
}

}  // namespace

std::span<const Mutant> mutants() { return all_mutants; }

namespace {

/// The search, in a process of its own: a missing guard may end it by an assertion. Each line it
/// writes is a seed that it begins; a last one says what broke.
void search(const Mutant& mutant, std::uint64_t most, int to) {
#ifdef CAIRN_MUTANTS
  choose_mutant(mutant.id);
#endif
  for (std::uint64_t seed = 1; seed <= most; ++seed) {
    dprintf(to, "%llu\n", static_cast<unsigned long long>(seed));
    const std::string what = break_once(mutant.kind, seed);
    if (what.empty()) continue;
    dprintf(to, "!%s\n", what.c_str());
    return;
  }
}

std::string read_to_end(int from) {
  std::string text;
  char piece[4096];
  for (ssize_t n = read(from, piece, sizeof piece); n > 0; n = read(from, piece, sizeof piece)) {
    text.append(piece, static_cast<std::size_t>(n));
  }
  return text;
}

}  // namespace

std::optional<Finding> find_missing(const Mutant& mutant, std::uint64_t most) {
  int ends[2];
  if (mutant.kind == RunKind::other || pipe(ends) != 0) return std::nullopt;
  const pid_t child = fork();
  if (child == 0) {
    close(ends[0]);
    search(mutant, most, ends[1]);
    _exit(0);
  }
  close(ends[1]);
  std::string text = read_to_end(ends[0]);
  close(ends[0]);
  int status = 0;
  waitpid(child, &status, 0);
  Finding finding;
  std::size_t at = 0;
  while (at < text.size() && text[at] != '!') {
    finding.seed = std::strtoull(text.c_str() + at, nullptr, 10);
    at = text.find('\n', at) + 1;
  }
  if (at < text.size()) {
    finding.what = text.substr(at + 1, text.find('\n', at) - at - 1);
  } else if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) {
    finding.what = "an assertion ended the run";
  } else {
    return std::nullopt;
  }
  return finding;
}

}  // namespace cairn::simulation
