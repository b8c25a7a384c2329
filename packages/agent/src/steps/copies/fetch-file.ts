import { DroverError, HOST_COPY_FILES_PATH } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import type { AbsolutePath } from '../../host/path.ts'
import { downloadWithTicket, type TicketContext } from '../snapshots/backup-request.ts'

type Wanted = {
  readonly bytes: number
  readonly sha256: string
  readonly to: AbsolutePath
  /** The name during the download. It is the same each time, so that a crash leaves at most one such file. */
  readonly partial: AbsolutePath
}

/** Downloads a file from the coordinator, and gives it its name only if it is the wanted one. */
export const fetchFile = async (
  host: HostWriter,
  context: TicketContext,
  { bytes, sha256, to, partial }: Wanted,
): Promise<void> => {
  const path = `${HOST_COPY_FILES_PATH}/${sha256}`
  const got = await downloadWithTicket(host, context, { path, to: partial, maxBytes: bytes })
  if (got.bytes === bytes && got.sha256 === sha256) return host.files.rename(partial, to)
  await host.files.remove(partial)
  throw new DroverError('copy.damaged', `the coordinator sent a damaged file for ${to}`, {
    evidence: `wanted ${sha256}\ngot    ${got.sha256}`,
  })
}
