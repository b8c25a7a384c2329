import { DroverError, K3S, type Role, unitFileOf, unitOf } from '@drover/protocol'
import * as z from 'zod'
import { isCurrent } from '../core/k3s/marks.ts'
import { ownPorts } from '../core/k3s/own-ports.ts'
import { withProgress } from '../core/k3s/start-progress.ts'
import { unitIsOurs } from '../core/k3s/unit.ts'
import { yamlTopKeys } from '../core/parse/yaml-keys.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { DATASTORE } from '../host/read/datastore.ts'
import { AT, readOnDisk, readStarted } from '../host/read/k3s-marks.ts'
import { readOpenPorts } from '../host/read/open-ports.ts'
import { absolutePath, below } from '../host/path.ts'
import { readPinned } from '../host/read/tokens.ts'
import { unitIsUp } from '../host/read/unit-is-up.ts'
import type { UnitState } from '../host/units.ts'
import { heldClaim } from './pieces/against-claim.ts'
import { againstFull } from './pieces/against-full.ts'
import { againstFirst, namesServer } from './pieces/against-first.ts'
import { againstQuorum } from './pieces/against-quorum.ts'
import { awaitActive, openStartLog } from './pieces/await-active.ts'
import { clearFlannel, mayChangeFlannel } from './pieces/clear-flannel.ts'
import { cure, cureWasCut, mayCure, wasCured } from './pieces/cure-first-start.ts'
import { notUp } from './pieces/not-up.ts'
import { pinTokens } from './pieces/pin-tokens.ts'
import { hasOldCertificates, renewCertificates } from './pieces/renew-certificates.ts'
import { isRunning, type Start, startOnce } from './pieces/start-once.ts'
import { type Blocked, blocked, type Check, type StepContext, type StepModule } from './step.ts'
import { followDatastore, isListUnsaved, mayFollow, saveList } from './pieces/token-list.ts'
import { uncopied } from './pieces/uncopied.ts'

type Context = StepContext<'k3s.start'>

/** If starting k3s would initialize a new cluster on this host, checks that this is allowed. */
const againstSeed = async (
  host: HostReader,
  { order, params }: Context,
  seed: string,
): Promise<Blocked | null> => {
  if (params.initialises && seed !== order.audience) return blocked('k3s.seed', `the first server is ${seed}`)
  const joins = await namesServer(host)
  if (params.role === 'server' && !params.initialises && !joins)
    return blocked('k3s.seed', 'its settings name no server to join through, so it would create a cluster')
  return params.initialises ? againstFirst(host, joins) : null
}

const againstClaim = async (host: HostReader, context: Context): Promise<Blocked | null> => {
  const claim = await heldClaim(host, context.params)
  return typeof claim === 'string' ? blocked('order.claim', claim) : againstSeed(host, context, claim.seed)
}

const againstHost = async (host: HostReader, { params }: Context): Promise<Blocked | null> => {
  const unit = await host.files.text(absolutePath(unitFileOf(params.role)))
  if (unit === null) return blocked('k3s.start', `${unitFileOf(params.role)} is missing`)
  if (!unitIsOurs(unit)) return blocked('k3s.foreign', `${unitFileOf(params.role)} wasn't written by Drover`)
  if (!(await host.files.has(AT.binary))) return blocked('k3s.start', `${K3S.binary} is missing`)
  const harm = await uncopied(host, yamlTopKeys((await host.files.text(AT.dropIn)) ?? ''))
  return harm === null ? null : blocked('k3s.uncopied', harm)
}

const heldPorts = async (host: HostReader, { params }: Context): Promise<readonly number[]> => {
  const open = await readOpenPorts(host)
  const keys = yamlTopKeys((await host.files.text(AT.dropIn)) ?? '')
  return ownPorts(params.role, keys).filter((port) => open.has(port))
}

const stillHas = async (host: HostReader, { params }: Context): Promise<string> =>
  (await hasOldCertificates(host, params.certificates))
    ? 'it is still running with its old certificates'
    : 'it is still running with its old settings'

/** True if k3s is up and will start again after a reboot. */
const isWell = async (host: HostReader, role: Role, unit: UnitState): Promise<boolean> =>
  unit.enabled && (await unitIsUp(host, role, unit)) && !(await isListUnsaved(host))

const checkRestart = async (host: HostReader, context: Context): Promise<Check> =>
  (await againstFull(host)) ??
  (await againstQuorum(host)) ?? { is: 'needed', said: await stillHas(host, context) }

const check = async (host: HostReader, context: Context): Promise<Check> => {
  const against = (await againstClaim(host, context)) ?? (await againstHost(host, context))
  if (against !== null) return against
  const { role } = context.params
  const unit = await host.units.state(unitOf(role))
  const current = isCurrent(await readStarted(host), await readOnDisk(host, role), context.params)
  if (isRunning(unit) && current)
    return (await isWell(host, role, unit))
      ? { is: 'satisfied', said: 'it is running with these settings' }
      : { is: 'partial', said: `it is ${unit.active}` }
  if (isRunning(unit)) return checkRestart(host, context)
  // A restart was requested before a crash, so the ports still belong to k3s itself.
  if (unit.active === 'deactivating') return { is: 'needed', said: 'it is stopping' }
  const [port] = await heldPorts(host, context)
  return port === undefined
    ? { is: 'needed', said: `it is ${unit.active}` }
    : blocked('k3s.port', `tcp/${String(port)} is in use`)
}

const ReceiptSchema = z.strictObject({ seconds: z.int(), cured: z.boolean() })
const NotesSchema = z.strictObject({
  pinned: z.string().nullable().optional(),
  active: z.boolean(),
  enabled: z.boolean(),
  started: z.string().nullable(),
})

const startOf = ({ order, params }: Context): Start => ({
  role: params.role,
  order: order.id,
  shared: params.shared,
  certificates: params.certificates,
})

const awaitStart = async (host: HostReader, context: Context): Promise<void> => {
  const { role } = context.params
  const started = await readStarted(host)
  await awaitActive(host, context, {
    role,
    cursor: started?.cursor ?? '',
    restarts: (await host.units.state(unitOf(role))).restarts,
  })
}

const MOST_LOOKS = 120

/**
 * k3s stays down permanently on a server whose etcd member was removed. After a restart it joins as a new
 * member.
 */
const mayRejoin = async (host: HostReader, error: unknown): Promise<boolean> =>
  error instanceof DroverError && error.code === 'k3s.removed' && (await namesServer(host))

const TOMBSTONE = below(DATASTORE.etcd, 'tombstone')

/**
 * Waits for the tombstone file that makes k3s's next start move the removed member's data away; without it
 * that start would fail the same way. k3s is then stopped, because it keeps logging the removal until it
 * exits.
 */
const prepareRejoin = async (host: HostWriter, context: Context): Promise<void> => {
  context.say('its etcd member has been removed in the meantime; restarting k3s so that it joins again')
  for (
    let looks = 0;
    looks < MOST_LOOKS && !context.signal.aborted && !(await host.files.has(TOMBSTONE));
    looks += 1
  )
    await host.pause(500)
  await host.units.stop(unitOf(context.params.role))
}

/** Fixes the cause of a failed start and starts k3s again. Rethrows the error if there is no known fix. */
const remedy = async (host: HostWriter, context: Context, error: unknown): Promise<void> => {
  if (await mayCure(host, context, error)) await cure(host, context)
  else if (await mayRejoin(host, error)) await prepareRejoin(host, context)
  else if (mayFollow(error)) {
    await host.units.stop(unitOf(context.params.role))
    await followDatastore(host, error)
  } else throw error
  await startOnce(host, startOf(context))
}

const apply = async (host: HostWriter, context: Context): Promise<{ seconds: number; cured: boolean }> => {
  const { role, ca, certificates } = context.params
  if (ca !== undefined) await pinTokens(host, role, ca)
  if (await cureWasCut(host, context)) await cure(host, context)
  if (!(await host.units.state(unitOf(role))).enabled) await host.units.enable(unitOf(role))
  const isOtherFlannel = await mayChangeFlannel(host, context.params)
  if (await hasOldCertificates(host, certificates)) await renewCertificates(host, role, context.say)
  const isFirst = !(await host.files.has(AT.wasActive))
  await startOnce(host, startOf(context))
  try {
    await awaitStart(host, context)
  } catch (error) {
    await remedy(host, context, error)
    await awaitStart(host, context)
  }
  await saveList(host, isFirst)
  await clearFlannel(host, isOtherFlannel)
  return { seconds: Math.round(context.elapsed() / 1000), cured: await wasCured(host, context) }
}

const verify: StepModule<'k3s.start'>['verify'] = async (host, context, receipt) => {
  const log = openStartLog(host, unitOf(context.params.role), (await readStarted(host))?.cursor ?? '')
  let reason = await notUp(host, context.params)
  for (let looks = 0; reason !== null; looks += 1) {
    await log.look(await host.units.state(unitOf(context.params.role)))
    const told = withProgress(reason, log.lines)
    if (looks >= MOST_LOOKS || context.signal.aborted)
      throw new DroverError('k3s.start', told, { evidence: log.lines.slice(-40).join('\n') })
    context.say(told)
    await host.pause(500)
    reason = await notUp(host, context.params)
  }
  return ReceiptSchema.parse(receipt ?? { seconds: 0, cured: false })
}

/**
 * True if this joining server may already be an etcd voter, even if its etcd doesn't respond. Stopping it
 * could cost the others their quorum, so it is left running. The member directory only exists once etcd has
 * admitted it.
 */
const mayVote = async (host: HostReader, { params }: Context): Promise<boolean> =>
  params.role === 'server' && (await host.files.has(DATASTORE.member)) && (await namesServer(host))

const MOST_UNDO_LOOKS = 60

/**
 * Renewing certificates stops k3s instead of restarting it, so undo has to start it again. Waits up to a
 * minute for it.
 */
const startAgain = async (host: HostWriter, name: string, started: string): Promise<void> => {
  await host.files.write(AT.started, started, 0o644)
  await host.units.start(name)
  for (
    let looks = 0;
    looks < MOST_UNDO_LOOKS && (await host.units.state(name)).active !== 'active';
    looks += 1
  )
    await host.pause(1000)
}

const putBackMark = async (
  host: HostWriter,
  { params: { role, certificates } }: Context,
  { started, active }: z.infer<typeof NotesSchema>,
): Promise<void> => {
  if (started === null) await host.files.remove(AT.started)
  else if (!active) await host.files.write(AT.started, started, 0o644)
  else if (certificates !== undefined) await startAgain(host, unitOf(role), started)
}

const putBack = async (
  host: HostWriter,
  context: Context,
  was: z.infer<typeof NotesSchema>,
): Promise<void> => {
  const name = unitOf(context.params.role)
  if (!was.active && (await mayVote(host, context)))
    throw new DroverError(
      'k3s.start',
      'k3s is left running: its etcd member may be a voter, and stopping it could cost the quorum',
    )
  if (!was.active) await host.units.stop(name)
  if (!was.active && was.pinned !== undefined) await pinTokens(host, context.params.role, was.pinned)
  if (!was.enabled && (await host.units.state(name)).enabled) await host.units.disable(name)
  await putBackMark(host, context, was)
}

/** Starts k3s, or restarts it if it runs with outdated settings, and waits until it is up. */
export const k3sStart: StepModule<'k3s.start'> = {
  kind: 'k3s.start',
  check,
  note: async (host, context) => {
    const unit = await host.units.state(unitOf(context.params.role))
    return {
      pinned: await readPinned(host, context.params.role),
      active: isRunning(unit),
      enabled: unit.enabled,
      started: await host.files.text(AT.started),
    }
  },
  apply,
  verify,
  undo: (host, context, notes) => putBack(host, context, NotesSchema.parse(notes)),
}
