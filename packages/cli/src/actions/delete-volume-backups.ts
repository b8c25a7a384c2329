import { formatSize, pluralize } from '@drover/protocol/summary'
import type { Volume } from '@drover/protocol/volumes'
import { CliError } from '../cli-error.ts'
import { confirmByTypingName } from '../input/confirm.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { sanitizeLines } from '../sanitize-text.ts'

export type DeletionOptions = {
  readonly claim?: string | undefined
  readonly deleted?: true
  /** In minutes. */
  readonly olderThan?: number
  readonly confirm?: string
}

const WARNING = "This can't be undone."

const deleteBackupsOf = (io: Io, name: string, given: string) => {
  const [namespace = '', claim = ''] = given.split('/')
  return io.client().call('volume.delete-backups', { params: { name, namespace, claim } })
}

const listDeletedClaims = async (io: Io, name: string, minutes: number): Promise<readonly Volume[]> => {
  const { volumes, error } = await io
    .client()
    .call('volume.list', { params: { name }, query: { refresh: 'true' } })
  if (error !== null)
    throw new CliError(1, `Drover can't tell which claims are deleted: ${error}`, {
      remedy: `Try again when drover status ${name} shows that the API is up.`,
    })
  const before = io.now() - minutes * 60_000
  return volumes.filter(
    ({ state, backups }) => state === 'deleted' && (minutes === 0 || backups.every(({ at }) => at < before)),
  )
}

const describeClaim = ({ name, backups }: Volume): string =>
  `${name}: ${pluralize(backups.length, 'backup')} of ${formatSize(backups[0]?.bytes ?? 0)}`

const deleteForDeletedClaims = async (io: Io, name: string, { olderThan = 0, confirm }: DeletionOptions) => {
  const listed = await listDeletedClaims(io, name, olderThan)
  if (listed.length === 0)
    return printResult(io, { deleted: 0, claims: [] }, 'no such claim has backups: nothing was changed\n')
  io.err(sanitizeLines(listed.map(describeClaim)))
  await confirmByTypingName(io, { name, warning: WARNING, given: confirm })
  // A claim may have been created again while the question was open.
  const still = new Set((await listDeletedClaims(io, name, olderThan)).map((one) => one.name))
  const claims = listed.map((one) => one.name).filter((claim) => still.has(claim))
  let deleted = 0
  for (const claim of claims) deleted += (await deleteBackupsOf(io, name, claim)).deleted
  printResult(io, { deleted, claims }, `deleted the backups of ${pluralize(claims.length, 'claim')}\n`)
}

export const deleteVolumeBackups = async (io: Io, name: string, options: DeletionOptions): Promise<void> => {
  const { claim, deleted, olderThan, confirm } = options
  if (claim === undefined && deleted === true) return deleteForDeletedClaims(io, name, options)
  if (claim === undefined || (deleted ?? olderThan) !== undefined)
    throw new CliError(2, 'name one claim, or give --deleted, which may have --older-than', {
      remedy: `To list the claims: drover get volumes ${name}`,
    })
  await confirmByTypingName(io, { name: claim, warning: WARNING, given: confirm })
  printResult(io, await deleteBackupsOf(io, name, claim), `deleted the backups of ${claim}\n`)
}
