import { closeSync, existsSync, fstatSync, openSync, readSync, rmSync, writeSync } from 'node:fs'
import { DroverError } from '@drover/protocol'
import { openAtRest } from '@drover/protocol/node'
import { freeOn, tooLittle } from '../free-space.ts'
import { readKek } from '../home.ts'
import { type CopyContents, putBack, readCopy } from '../store/sqlite/put-back.ts'
import { readArguments } from './arguments.ts'
import { asOwnerOf } from './as-owner.ts'
import type { Place } from './init.ts'
import { lockHome } from './lock-home.ts'
import { holderOf, serviceState, tellService } from './service.ts'

/** Terminal output and prompting. `ask` resolves with null if there is no user to answer. */
export type Terminal = {
  readonly out: (text: string) => void
  readonly ask: (question: string) => Promise<string | null>
}

const refuse = (text: string): never => {
  throw new DroverError('request.invalid', text)
}

/**
 * `restore FILE`: replaces the database with a backup while the service is stopped, and keeps the previous
 * database. Nothing changes until the backup is validated and the user confirms. Returns the exit code.
 */
export const restore = async (argv: readonly string[], place: Place, terminal: Terminal): Promise<number> => {
  const { values, positionals } = readArguments(argv, { yes: { type: 'boolean', default: false } }, 1)
  const file = positionals[0] ?? refuse('which file? drover-coordinator restore FILE')
  const { root, database, kek } = place.home
  if (!existsSync(kek))
    refuse(`${kek} is missing: restore the keys folder first, because the database can't be read without it`)
  const service = serviceState(root)
  if (service === 'running' && process.getuid?.() !== 0)
    refuse(`this needs root, to stop the service: sudo drover-coordinator restore ${file}`)
  if (service !== 'running') refuseHeld(database)
  const fresh = `${database}.restoring`
  try {
    await copyTo(fresh, file, root)
    const contents = await judge(fresh, file, place)
    terminal.out(summary(file, contents))
    if (!values.yes && !(await agrees(terminal))) return 1
    swap(fresh, place, { terminal, service })
    return 0
  } finally {
    asOwnerOf(root, () => removeAll(fresh))
  }
}

const refuseHeld = (database: string): void => {
  const holder = holderOf(database)
  if (holder !== null)
    refuse(`process ${String(holder)} is using ${database}: stop the coordinator first, then run this again`)
}

const removeAll = (file: string): void => {
  for (const end of ['', '-wal', '-shm', '-journal']) rmSync(file + end, { force: true })
}

/** Reads the backup as root, wherever it is, and writes the copy as the data directory's owner. */
const copyTo = async (fresh: string, file: string, root: string): Promise<void> => {
  const ends = existsSync(`${file}-wal`) ? ['', '-wal'] : ['']
  asOwnerOf(root, () => removeAll(fresh))
  for (const end of ends) {
    const from = openToRead(file + end)
    try {
      const missing = tooLittle(await freeOn(root), fstatSync(from).size, 'the restored database')
      if (missing !== null) throw new DroverError('storage.full', missing)
      asOwnerOf(root, () => copyAll(from, fresh + end))
    } finally {
      closeSync(from)
    }
  }
}

const openToRead = (file: string): number => {
  try {
    return openSync(file, 'r')
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown'
    return refuse(code === 'ENOENT' ? `there is no file ${file}` : `${file} can't be read (${code})`)
  }
}

const copyAll = (from: number, path: string): void => {
  const to = openSync(path, 'wx', 0o600)
  const piece = Buffer.alloc(1_048_576)
  for (let read = readSync(from, piece); read > 0; read = readSync(from, piece)) writeSync(to, piece, 0, read)
  closeSync(to)
}

const judge = async (fresh: string, file: string, { home, nativeBinding }: Place): Promise<CopyContents> => {
  const contents = asOwnerOf(home.root, () => readCopy(fresh, { name: file, nativeBinding }))
  const { secret } = contents
  if (secret !== null && (await openAtRest(new Uint8Array(secret.boxed), secret.id, readKek(home))) === null)
    refuse(
      `${file} belongs to another coordinator: ${home.kek} can't decrypt its secrets. Nothing was changed. If the keys folder was lost, restore it first.`,
    )
  return contents
}

const timeText = (at: number): string => new Date(at).toISOString().slice(0, 16).replace('T', ' ')

const summary = (file: string, { hosts, clusters, newest, openRuns }: CopyContents): string =>
  [
    `${file} is a complete copy of this coordinator's database.`,
    `  last event  ${newest === null ? 'none' : `${timeText(newest)} UTC`}`,
    `  hosts       ${String(hosts)}`,
    `  clusters    ${clusters.length === 0 ? 'none' : clusters.join(', ')}`,
    ...openRuns.map(
      ({ id, cluster, by }) => `  open run    ${id} on ${cluster}, approved by ${by}: comes back paused`,
    ),
    '',
  ].join('\n')

const agrees = async ({ ask, out }: Terminal): Promise<boolean> => {
  const answer = await ask('Replace the present database with it? The present one is kept. [y/N] ')
  if (answer === null) refuse('nobody is here to confirm this: add --yes. Nothing was changed.')
  const isYes = /^y(es)?$/i.test(answer?.trim() ?? '')
  if (!isYes) out('Nothing was changed.\n')
  return isYes
}

const HELD = `Repair, catch-up, certificate renewal and pruning are off until an admin confirms the restore.
When the hosts have reconnected, see how they differ from the backup: drover recovery
`

const swap = (
  fresh: string,
  place: Place,
  { terminal, service }: { readonly terminal: Terminal; readonly service: ReturnType<typeof serviceState> },
): void => {
  const { home, now, nativeBinding } = place
  const { root, database } = home
  const kept = `${database}.before-restore-${new Date(now).toISOString().replaceAll(/[:.]/g, '-')}`
  const wasThere = existsSync(database)
  if (service === 'running') tellService('stop')
  let unlock = (): void => undefined
  try {
    refuseHeld(database)
    unlock = lockHome(place)
    const hasEpoch = asOwnerOf(root, () => putBack(fresh, { database, kept, nativeBinding }))
    terminal.out(`The database has been restored.\n${wasThere ? `The one from before is now ${kept}\n` : ''}`)
    if (!hasEpoch) terminal.out('If hosts refuse orders (order.epoch), run: drover-coordinator promote\n')
  } finally {
    unlock()
    if (service === 'running') tellService('start')
  }
  terminal.out(
    service === 'running'
      ? 'The coordinator is running again.\n'
      : `Next, start the coordinator: ${service === 'stopped' ? 'systemctl start drover-coordinator' : 'drover-coordinator serve'}\n`,
  )
  terminal.out(HELD)
}
