import { DroverError, HOST_COPY_FILES_PATH } from '@drover/protocol'
import type { AgentSettings } from '../../core/agent-settings.ts'
import type { HostWriter } from '../../host/host.ts'
import type { AbsolutePath } from '../../host/path.ts'
import { sendTicketRequest } from '../snapshots/backup-request.ts'

type Context = {
  readonly settings: AgentSettings
  readonly secrets: Readonly<Record<string, string>>
  readonly reportProgress: (detail: string) => void
}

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
  { settings, secrets, reportProgress }: Context,
  { bytes, sha256, to, partial }: Wanted,
): Promise<void> => {
  const got = await sendTicketRequest(
    { path: `${HOST_COPY_FILES_PATH}/${sha256}`, settings, ticket: secrets['ticket'] },
    'binary.origin',
    (target) =>
      host.net.download({
        ...target,
        to: partial,
        maxBytes: bytes,
        onBytes: () => undefined,
        onBusy: reportProgress,
      }),
  )
  if (got.bytes === bytes && got.sha256 === sha256) return host.files.rename(partial, to)
  await host.files.remove(partial)
  throw new DroverError('copy.damaged', `the coordinator sent a damaged file for ${to}`, {
    evidence: `wanted ${sha256}\ngot    ${got.sha256}`,
  })
}
