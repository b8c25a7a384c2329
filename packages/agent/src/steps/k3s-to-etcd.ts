import { beforeEtcd, DroverError, ETCD_PORTS, renderConfig, unitFileOf, unitOf } from '@drover/protocol'
import * as z from 'zod'
import { isCurrent } from '../core/k3s/marks.ts'
import { unitIsOurs } from '../core/k3s/unit.ts'
import { MIB, tooLittleSpace } from '../core/space.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { DATASTORE, readDatastore, sqliteBytes } from '../host/read/datastore.ts'
import { AT, readOnDisk, readStarted } from '../host/read/k3s-marks.ts'
import { readOpenPorts } from '../host/read/open-ports.ts'
import { type AbsolutePath, absolutePath } from '../host/path.ts'
import { isStopped } from '../host/units.ts'
import { heldClaim } from './pieces/against-claim.ts'
import { awaitMigrated } from './pieces/await-migrated.ts'
import {
  beginCopy,
  copiedDatabase,
  dropCopy,
  endCopy,
  goBackToCopy,
  isCopied,
  isCopyBegun,
} from './pieces/cold-copy.ts'
import { type Compared, compareObjects } from './pieces/compare-objects.ts'
import { notUp } from './pieces/not-up.ts'
import { holdDown, isHeldDown, letGo } from './pieces/once-only.ts'
import { AsideSchema, asideFolder, putBack, setAside } from './pieces/set-aside.ts'
import { isRunning, startOnce } from './pieces/start-once.ts'
import { type Blocked, blocked, type Check, type StepContext, type StepModule } from './step.ts'

type Context = StepContext<'k3s.to-etcd'>

const UNIT = unitOf('server')
/** Space that etcd preallocates for its log, plus a margin that stays free. */
const RESERVE = 256 * MIB

const copyOf = ({ params }: Context): AbsolutePath => absolutePath(beforeEtcd(params.incarnation))

const againstHost = async (host: HostReader, { params, order }: Context): Promise<Blocked | null> => {
  const claim = await heldClaim(host, params)
  if (typeof claim === 'string') return blocked('order.claim', claim)
  if (claim.seed !== order.audience) return blocked('k3s.seed', `the first server is ${claim.seed}`)
  if (params.config['cluster-init'] !== true)
    return blocked('k3s.to-etcd', "these aren't the settings of a server that starts an etcd cluster")
  const unit = await host.files.text(absolutePath(unitFileOf('server')))
  if (unit === null) return blocked('k3s.to-etcd', "this host isn't a server")
  return unitIsOurs(unit) ? null : blocked('k3s.foreign', `${unitFileOf('server')} wasn't written by Drover`)
}

/**
 * Checks that there is space for the backup, the etcd database and its log, and that etcd's ports are free.
 */
const againstRoom = async (host: HostReader): Promise<Blocked | null> => {
  const space = tooLittleSpace(DATASTORE.folder, {
    free: await host.files.freeBytes(DATASTORE.folder),
    need: 3 * (await sqliteBytes(host)) + RESERVE,
  })
  if (space !== null) return blocked('step.space', `${space}; k3s wasn't stopped`)
  const open = await readOpenPorts(host)
  const held = Object.values(ETCD_PORTS).find((port) => open.has(port))
  return held === undefined
    ? null
    : blocked('k3s.port', `tcp/${String(held)}, which etcd needs, is in use; k3s wasn't stopped`)
}

const hasSettings = async (host: HostReader, { params }: Context): Promise<boolean> =>
  (await host.files.text(AT.dropIn)) === renderConfig(params.config)

/** True if k3s is running with the etcd settings. A migration it has started is then allowed to finish. */
const runsOnEtcd = async (host: HostReader, context: Context): Promise<boolean> =>
  (await hasSettings(host, context)) &&
  isRunning(await host.units.state(UNIT)) &&
  isCurrent(await readStarted(host), await readOnDisk(host, 'server'))

const isWhole = async (host: HostReader): Promise<boolean> => {
  const { sqlite, etcd, migrated } = await readDatastore(host)
  return !sqlite && etcd && migrated
}

const isDone = async (host: HostReader, context: Context): Promise<boolean> => {
  const unit = await host.units.state(UNIT)
  return (
    (await isWhole(host)) &&
    (await runsOnEtcd(host, context)) &&
    unit.active === 'active' &&
    unit.enabled &&
    !(await isHeldDown(host))
  )
}

const check = async (host: HostReader, context: Context): Promise<Check> => {
  const against = await againstHost(host, context)
  if (against !== null) return against
  if (await isDone(host, context))
    return { is: 'satisfied', said: 'its data is in etcd, and it is running with these settings' }
  if ((await isCopyBegun(host, copyOf(context))) || (await isWhole(host)))
    return { is: 'partial', said: 'it was started but not finished' }
  const { sqlite, etcd } = await readDatastore(host)
  if (etcd)
    return blocked(
      'k3s.to-etcd',
      sqlite
        ? `${DATASTORE.wal} and ${DATASTORE.sqlite} both exist, but there is no copy from Drover`
        : 'its datastore is etcd and has never been SQLite',
    )
  if (!sqlite) return blocked('k3s.to-etcd', `there is no ${DATASTORE.sqlite}`)
  return (await againstRoom(host)) ?? { is: 'needed', said: 'its data is in SQLite' }
}

const stop = async (host: HostWriter): Promise<void> => {
  if (!isStopped(await host.units.state(UNIT))) await host.units.stop(UNIT)
}

/**
 * True if the datastore is no longer just the original SQLite database, so that only the backup is known to
 * be complete.
 */
const isTouched = async (host: HostReader): Promise<boolean> =>
  (await host.files.has(DATASTORE.member)) || !(await host.files.has(DATASTORE.sqlite))

/** Leaves k3s stopped on SQLite, with a complete backup next to the datastore. */
const prepare = async (host: HostWriter, context: Context): Promise<void> => {
  const copy = copyOf(context)
  const isBack = await isTouched(host)
  if (!isBack) await beginCopy(host, copy)
  context.say('stopping k3s')
  await stop(host)
  context.say(
    isBack
      ? 'an earlier attempt was interrupted: going back to the copy'
      : `copying the datastore to ${copy}`,
  )
  await (isBack ? goBackToCopy(host, copy) : endCopy(host, copy))
}

const ReceiptSchema = z.strictObject({ seconds: z.int() })

const apply = async (host: HostWriter, context: Context): Promise<{ seconds: number }> => {
  const began = context.elapsed()
  await holdDown(host)
  if (!(await isWhole(host)) && !(await runsOnEtcd(host, context))) await prepare(host, context)
  // The settings that trigger the migration at the next start are written last.
  if (!(await hasSettings(host, context)))
    await host.files.write(AT.dropIn, renderConfig(context.params.config), 0o600)
  await startOnce(host, { role: 'server', order: context.order.id })
  await awaitMigrated(host, context)
  await letGo(host, true)
  return { seconds: Math.round((context.elapsed() - began) / 1000) }
}

const MOST_LOOKS = 120

/** If the backup was deleted, there is nothing to compare with. */
const compared = async (host: HostReader, copy: AbsolutePath): Promise<Compared> =>
  (await isCopied(host, copy))
    ? compareObjects(host, await host.sqlite.objectKeys(copiedDatabase(copy)))
    : { objects: 0, resources: 0 }

const verify: StepModule<'k3s.to-etcd'>['verify'] = async (host, context, receipt) => {
  let reason = await notUp(host, { role: 'server', datastore: 'etcd' })
  for (let looks = 0; reason !== null; looks += 1) {
    if (looks >= MOST_LOOKS || context.signal.aborted)
      throw new DroverError('k3s.to-etcd', `it isn't coming up on etcd: ${reason}`)
    context.say(reason)
    await host.pause(500)
    reason = await notUp(host, { role: 'server', datastore: 'etcd' })
  }
  if (!(await isWhole(host)))
    throw new DroverError('k3s.to-etcd', `${DATASTORE.migrated} doesn't exist: k3s hasn't moved all objects`)
  context.say('comparing object counts')
  const copy = copyOf(context)
  return { ...ReceiptSchema.parse(receipt ?? { seconds: 0 }), ...(await compared(host, copy)), copy }
}

const NotesSchema = z.strictObject({
  active: z.boolean(),
  enabled: z.boolean(),
  started: z.string().nullable(),
  settings: AsideSchema,
})
type Notes = z.infer<typeof NotesSchema>

const MOST_UNDO_LOOKS = 90

const startAgain = async (host: HostWriter, context: Context): Promise<void> => {
  context.say('starting k3s again on SQLite')
  await host.units.start(UNIT)
  let reason: string | null = "it hasn't been checked yet"
  for (let looks = 0; looks < MOST_UNDO_LOOKS && reason !== null; looks += 1) {
    await host.pause(1000)
    reason = await notUp(host, { role: 'server', datastore: 'sqlite' })
  }
  if (reason !== null)
    throw new DroverError(
      'k3s.to-etcd',
      `k3s isn't coming back up on SQLite: ${reason}; the copy from before is in ${copyOf(context)}`,
    )
}

/**
 * Restores the SQLite database, the settings and the start record. If k3s was never stopped, it keeps running
 * undisturbed.
 */
const goBack = async (host: HostWriter, context: Context, was: Notes): Promise<void> => {
  if ((await isTouched(host)) || (await hasSettings(host, context))) {
    await stop(host)
    if (await isTouched(host)) await goBackToCopy(host, copyOf(context))
    else await host.files.removeTree(DATASTORE.etcd)
    await putBack(host, was.settings)
    if (was.started === null) await host.files.remove(AT.started)
    else await host.files.write(AT.started, was.started, 0o644)
  }
  await letGo(host, was.enabled)
  if (was.active && !isRunning(await host.units.state(UNIT))) await startAgain(host, context)
  await dropCopy(host, copyOf(context))
}

/**
 * Migrates a server from SQLite to etcd. k3s only starts on etcd once a complete backup exists, and is rolled
 * back to it if it doesn't come up.
 */
export const k3sToEtcd: StepModule<'k3s.to-etcd'> = {
  kind: 'k3s.to-etcd',
  check,
  note: async (host, context) => {
    const unit = await host.units.state(UNIT)
    const settings = await setAside(host, asideFolder(context.order), [AT.dropIn])
    return {
      active: isRunning(unit),
      enabled: unit.enabled,
      started: await host.files.text(AT.started),
      settings,
    }
  },
  apply,
  verify,
  undo: (host, context, notes) => goBack(host, context, NotesSchema.parse(notes)),
}
