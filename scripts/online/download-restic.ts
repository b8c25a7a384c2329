import { chmodSync } from 'node:fs'
import { proxySettingsFromEnv } from '@drover/protocol'
import type { ResticRelease } from '@drover/protocol/volumes'
import { downloadFile } from '../../packages/cli/src/bundle/download-file.ts'
import { runOrThrow } from '../../test/lab/command.ts'

/** Downloads a release of restic, verifies it against the pinned hash, and unpacks the program to `path`. */
export const downloadRestic = async ({ url, sha256 }: ResticRelease, path: string): Promise<string> => {
  const options = { proxies: proxySettingsFromEnv(process.env), onBytes: (): void => {} }
  await downloadFile({ url, sha256, path: `${path}.bz2` }, options)
  await runOrThrow(['bzip2', '-d', `${path}.bz2`])
  chmodSync(path, 0o755)
  return 'it matches the pinned hash'
}
