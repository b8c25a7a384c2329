import { formatSize } from '@drover/protocol/summary'
import type { Volume, VolumeSelection } from '@drover/protocol/volumes'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { sanitizeLines } from '../sanitize-text.ts'
import { Pending, waitFor } from '../client/wait-for.ts'

/** Prints each change of progress, and returns the claims once none is queued or running. */
const followBackups = (io: Io, name: string, queued: readonly string[]): Promise<readonly Volume[]> =>
  waitFor(io, {
    what: `the volume backups of ${name}`,
    poll: async () => {
      const { volumes, error } = await io.client().call('volume.list', { params: { name }, query: {} })
      const own = volumes.filter((one) => queued.includes(one.name))
      if (own.every(({ progress }) => progress === null)) return own
      const active = volumes.find(({ progress }) => progress?.startsWith('queued') === false)
      if (active !== undefined) return new Pending(`  ${active.name}: ${active.progress ?? ''}`)
      const waiting = own.find(({ progress }) => progress !== null)?.progress ?? ''
      return new Pending(`  ${waiting}${error === null ? '' : `: ${error}`}`)
    },
  })

const BACKED_UP: readonly Volume['state'][] = ['saved', 'shrunk', 'unreliable']

const describeResult = ({ name, state, reason, backups: [newest] }: Volume): string =>
  BACKED_UP.includes(state) && newest !== undefined
    ? `backed up ${name} as ${newest.id}: ${formatSize(newest.bytes)}, of which ${formatSize(newest.addedBytes)} were sent${reason === null ? '' : `; ${reason}`}`
    : `${name} wasn't backed up: ${reason ?? state}`

/** Backs up claims now, and returns them with their results. */
export const backUpVolumes = async (
  io: Io,
  name: string,
  body: VolumeSelection,
): Promise<readonly Volume[]> =>
  followBackups(io, name, (await io.client().call('volume.backup', { params: { name }, body })).queued)

/** Backs up whichever claims can be, and also returns those that should have a backup and can't get one. */
export const backUpAllVolumes = async (io: Io, name: string): Promise<readonly Volume[]> => {
  const { volumes, error } = await io
    .client()
    .call('volume.list', { params: { name }, query: { refresh: 'true' } })
  const hasWork = error !== null || volumes.some(({ mode }) => mode !== null)
  const isUnprotected = ({ state }: Volume): boolean => state === 'not-covered' || state === 'lost'
  return [...(hasWork ? await backUpVolumes(io, name, {}) : []), ...volumes.filter(isUnprotected)]
}

export const describeVolumeBackups = (volumes: readonly Volume[]): string =>
  sanitizeLines(volumes.length === 0 ? ['There is no claim to back up.'] : volumes.map(describeResult))

export const throwOnUnsavedVolumes = (name: string, volumes: readonly Volume[]): void => {
  if (volumes.some(({ state }) => !BACKED_UP.includes(state)))
    throw new CliError(1, 'not every volume was backed up', {
      remedy: 'Fix the cause, then run this command again.',
    })
  const unreliable = volumes.find(({ state }) => state === 'unreliable')
  if (unreliable !== undefined)
    throw new CliError(1, `the application of ${unreliable.name} may not restore from this backup`, {
      remedy: `See what to do with drover status ${name}`,
    })
  const shrunk = volumes.find(({ state }) => state === 'shrunk')
  if (shrunk !== undefined)
    throw new CliError(1, `${shrunk.name} has shrunk, so its full backups are kept`, {
      remedy: `Check that its disk is mounted. If the change is intended: drover volume accept ${name} ${shrunk.name}`,
    })
}
