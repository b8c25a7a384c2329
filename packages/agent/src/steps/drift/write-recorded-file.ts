import { renderFileHashes } from '../../core/k3s/install/file-hashes.ts'
import type { HostWriter } from '../../host/host.ts'
import type { AbsolutePath } from '../../host/path.ts'
import { FILE_HASHES_PATH, hashOfK3sFile, readFileHashes } from '../../host/read/changed-files.ts'

/**
 * Replaces one of the files whose hash Drover records. Both hashes are on record meanwhile, so that the file
 * never looks changed by hand.
 */
export const writeRecordedFile = async (
  host: HostWriter,
  path: AbsolutePath,
  text: string,
): Promise<void> => {
  const hashes = await readFileHashes(host)
  const record = (texts: readonly string[]): Promise<void> =>
    host.files.write(
      FILE_HASHES_PATH,
      renderFileHashes({ ...hashes, [path]: texts.map((one) => hashOfK3sFile(path, one)) }),
      0o600,
    )
  await record([(await host.files.text(path)) ?? '', text])
  await host.files.write(path, text, 0o600)
  await record([text])
}
