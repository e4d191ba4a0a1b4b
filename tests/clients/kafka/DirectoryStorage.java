// SPDX-License-Identifier: Apache-2.0
// Remote storage for Kafka's tiering in a local directory (rsm.config.directory): one file per segment and index.
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

public class DirectoryStorage implements RemoteStorageManager {
  private Path directory;

  @Override
  public void configure(Map<String, ?> settings) {
    directory = Path.of(settings.get("directory").toString());
  }

  @Override
  public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(
      RemoteLogSegmentMetadata segment, LogSegmentData files) throws RemoteStorageException {
    try {
      byte[] epochs = new byte[files.leaderEpochIndex().remaining()];
      files.leaderEpochIndex().duplicate().get(epochs);
      Files.write(path(segment, IndexType.LEADER_EPOCH), epochs);
      Files.copy(files.offsetIndex(), path(segment, IndexType.OFFSET));
      Files.copy(files.timeIndex(), path(segment, IndexType.TIMESTAMP));
      Files.copy(files.producerSnapshotIndex(), path(segment, IndexType.PRODUCER_SNAPSHOT));
      Files.copy(files.logSegment(), path(segment, "log"));
      return Optional.empty();
    } catch (IOException error) {
      throw new RemoteStorageException(error);
    }
  }

  @Override
  public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start) throws RemoteStorageException {
    return fetchLogSegment(segment, start, segment.segmentSizeInBytes() - 1);
  }

  @Override
  public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start, int last)
      throws RemoteStorageException {
    return new ByteArrayInputStream(read(path(segment, "log")), start, last - start + 1);
  }

  @Override
  public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) throws RemoteStorageException {
    return new ByteArrayInputStream(read(path(segment, type)));
  }

  @Override
  public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) {
    path(segment, "log").toFile().delete();
    for (IndexType type : IndexType.values()) path(segment, type).toFile().delete();
  }

  @Override
  public void close() {}

  private Path path(RemoteLogSegmentMetadata segment, Object suffix) {
    return directory.resolve(segment.remoteLogSegmentId().id() + "." + suffix);
  }

  private static byte[] read(Path file) throws RemoteStorageException {
    try {
      return Files.readAllBytes(file);
    } catch (IOException error) {
      throw new RemoteResourceNotFoundException(error);
    }
  }
}
