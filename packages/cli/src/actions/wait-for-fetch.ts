import type { BackupFetchResponse } from '@drover/protocol/backups'
import { formatSize } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { Pending, waitFor } from '../client/wait-for.ts'

const PROGRESS_INTERVAL_MS = 5_000
/** One restore needs more than one fetch only if the newer backups turn out to be unusable. */
const MAX_FETCHES = 20

const isOpen = ({ state }: BackupFetchResponse): boolean => state === 'queued' || state === 'running'

const describe = ({ snapshot, from, bytes, receivedBytes }: BackupFetchResponse): string =>
  from === null
    ? `Fetching the backup ${snapshot} (${formatSize(bytes)}) to the coordinator …`
    : `Fetching the backup ${snapshot} from ${from}: ${formatSize(receivedBytes)} of ${formatSize(bytes)}`

/** Waits until the coordinator has fetched the backup that the error is about. Throws if the fetch fails. */
const waitForFetch = (io: Io, cluster: string, { subject }: CliError): Promise<void> => {
  let shown = { text: '', at: -Infinity }
  return waitFor(io, {
    what: `a backup of ${cluster}`,
    intervalMs: 500,
    poll: async () => {
      const fetches = await io.client().call('retention.fetches')
      const named = fetches.filter((one) => one.cluster === cluster && one.snapshot === subject)
      const fetch = named.find(isOpen) ?? named.at(-1)
      if (fetch?.state === 'failed')
        throw new CliError(1, `the backup ${fetch.snapshot} couldn't be fetched: ${fetch.error ?? ''}`, {
          remedy: `Fix that and try again, or name another snapshot from drover get snapshots ${cluster}`,
        })
      if (fetch === undefined || !isOpen(fetch)) return undefined
      if (io.now() - shown.at >= PROGRESS_INTERVAL_MS) shown = { text: describe(fetch), at: io.now() }
      return new Pending(shown.text)
    },
  })
}

/**
 * Makes a request that needs a backup. If the coordinator must fetch the backup first, shows the progress of
 * the fetch and then repeats the request.
 */
export const withFetchedBackup = async <T>(
  io: Io,
  cluster: string,
  request: () => Promise<T>,
): Promise<T> => {
  for (let fetches = 0; ; fetches += 1)
    try {
      return await request()
    } catch (error) {
      if (!(error instanceof CliError) || error.code !== 'copy.fetching' || fetches === MAX_FETCHES)
        throw error
      await waitForFetch(io, cluster, error)
    }
}
