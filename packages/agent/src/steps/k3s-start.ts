import { DroverError, K3S_LAYOUT, type Role, k3sUnitFileOf, k3sUnitOf } from '@drover/protocol'
import * as z from 'zod'
import { isRunningK3sUpToDate } from '../core/k3s/install/markers.ts'
import { requiredK3sPorts } from '../core/k3s/required-ports.ts'
import { withStartProgress } from '../core/k3s/start-progress.ts'
import { hasDroverHeader } from '../core/k3s/install/unit.ts'
import { yamlTopKeys } from '../core/parse/yaml-keys.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { DATASTORE_PATHS } from '../host/read/datastore.ts'
import { HOST_PATHS, readInstalledK3sState, readK3sStartRecord } from '../host/read/k3s-markers.ts'
import { readOpenPorts } from '../host/read/open-ports.ts'
import { absolutePath, joinPath } from '../host/path.ts'
import { readPinnedCaHash, tokenFiles } from '../host/read/tokens.ts'
import { isK3sUp } from '../host/read/is-k3s-up.ts'
import { type UnitState, isUnitRunning } from '../host/units.ts'
import { poll } from '../host/poll.ts'
import { toSecureToken } from '../core/k3s/install/token.ts'
import { matchClaim } from './preconditions/claim.ts'
import { checkEtcdSpaceForRestart } from './preconditions/etcd-space.ts'
import { checkFirstServerStart, hasServerToJoin } from './preconditions/first-server.ts'
import { checkQuorumForRestart } from './preconditions/etcd-quorum.ts'
import { waitUntilK3sUp, openStartLog } from './k3s/wait-until-up.ts'
import { cleanUpOldFlannelBackend, mayChangeFlannelBackend } from './k3s/flannel-cleanup.ts'
import {
  resetFirstStart,
  wasFirstStartResetInterrupted,
  canResetFirstStart,
  wasFirstStartReset,
} from './k3s/first-start-recovery.ts'
import { k3sNotReadyReason } from './k3s/readiness.ts'
import { needsCertificateRenewal, renewCertificates } from './rotation/renew-certificates.ts'
import { type K3sStartOptions, startK3sIfNeeded } from './k3s/start-k3s.ts'
import {
  type BlockedCheck,
  blocked,
  type StepCheckResult,
  type StepContext,
  type StepModule,
} from './shared/step.ts'
import {
  removeRejectedCredFiles,
  isTokenListUnsaved,
  isCredFilesRejectedError,
  saveTokenList,
} from './k3s/token-list.ts'
import { checkUnplannedEtcdMigration } from './preconditions/etcd-migration.ts'

type Context = StepContext<'k3s.start'>

/** Sets or removes the CA hash in a role's token files. The credentials stay the same, and nothing restarts. */
const pinTokens = async (host: HostWriter, role: Role, ca: string | null): Promise<void> => {
  for (const { path, user } of tokenFiles(role)) {
    const text = await host.files.text(path)
    const wanted = text === null ? null : toSecureToken(text, user, ca)
    if (wanted !== null && wanted !== text) await host.files.write(path, wanted, 0o600)
  }
}

/** If starting k3s would initialize a new cluster on this host, checks that this is allowed. */
const checkMayInitialize = async (
  host: HostReader,
  { order, params }: Context,
  seed: string,
): Promise<BlockedCheck | null> => {
  if (params.initialises && seed !== order.audience) return blocked('k3s.seed', `the first server is ${seed}`)
  const joins = await hasServerToJoin(host)
  if (params.role === 'server' && !params.initialises && !joins)
    return blocked('k3s.seed', 'its settings name no server to join through, so it would create a cluster')
  return params.initialises ? checkFirstServerStart(host, joins) : null
}

const checkClaim = async (host: HostReader, context: Context): Promise<BlockedCheck | null> => {
  const claim = await matchClaim(host, context.params)
  return typeof claim === 'string'
    ? blocked('order.claim', claim)
    : checkMayInitialize(host, context, claim.seed)
}

const checkInstallation = async (host: HostReader, { params }: Context): Promise<BlockedCheck | null> => {
  const unit = await host.files.text(absolutePath(k3sUnitFileOf(params.role)))
  if (unit === null) return blocked('k3s.start', `${k3sUnitFileOf(params.role)} is missing`)
  if (!hasDroverHeader(unit))
    return blocked('k3s.foreign', `${k3sUnitFileOf(params.role)} wasn't written by Drover`)
  if (!(await host.files.has(HOST_PATHS.binary)))
    return blocked('k3s.start', `${K3S_LAYOUT.binary} is missing`)
  const backupBlocker = await checkUnplannedEtcdMigration(
    host,
    yamlTopKeys((await host.files.text(HOST_PATHS.dropIn)) ?? ''),
  )
  return backupBlocker === null ? null : blocked('k3s.uncopied', backupBlocker)
}

const portsInUse = async (host: HostReader, { params }: Context): Promise<readonly number[]> => {
  const open = await readOpenPorts(host)
  const keys = yamlTopKeys((await host.files.text(HOST_PATHS.dropIn)) ?? '')
  return requiredK3sPorts(params.role, keys).filter((port) => open.has(port))
}

const restartReason = async (host: HostReader, { params }: Context): Promise<string> =>
  (await needsCertificateRenewal(host, params.certificates))
    ? 'it is still running with its old certificates'
    : 'it is still running with its old settings'

/** True if k3s is up and will start again after a reboot. */
const isUpAndEnabled = async (host: HostReader, role: Role, unit: UnitState): Promise<boolean> =>
  unit.enabled && (await isK3sUp(host, role, unit)) && !(await isTokenListUnsaved(host))

const checkRestart = async (host: HostReader, context: Context): Promise<StepCheckResult> =>
  (await checkEtcdSpaceForRestart(host)) ??
  (await checkQuorumForRestart(host)) ?? { is: 'needed', said: await restartReason(host, context) }

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const blocker = (await checkClaim(host, context)) ?? (await checkInstallation(host, context))
  if (blocker !== null) return blocker
  const { role } = context.params
  const unit = await host.units.state(k3sUnitOf(role))
  const current = isRunningK3sUpToDate(
    await readK3sStartRecord(host),
    await readInstalledK3sState(host, role),
    context.params,
  )
  if (isUnitRunning(unit) && current)
    return (await isUpAndEnabled(host, role, unit))
      ? { is: 'satisfied', said: 'it is running with these settings' }
      : { is: 'partial', said: `it is ${unit.active}` }
  if (isUnitRunning(unit)) return checkRestart(host, context)
  // Skip the port check while k3s is stopping, as after an interrupted restart: k3s itself still holds the
  // ports.
  if (unit.active === 'deactivating') return { is: 'needed', said: 'it is stopping' }
  const [port] = await portsInUse(host, context)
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

const startOf = ({ order, params }: Context): K3sStartOptions => ({
  role: params.role,
  order: order.id,
  shared: params.shared,
  certificates: params.certificates,
})

const awaitStart = async (host: HostReader, context: Context): Promise<void> => {
  const { role } = context.params
  const started = await readK3sStartRecord(host)
  await waitUntilK3sUp(host, context, {
    role,
    cursor: started?.cursor ?? '',
    restarts: (await host.units.state(k3sUnitOf(role))).restarts,
  })
}

const MAX_POLLS = 120

/**
 * True if the start failed because this server's etcd member was removed and it has a server to join. k3s
 * doesn't recover from that by itself, but joins as a new member after a restart.
 */
const mayRejoin = async (host: HostReader, error: unknown): Promise<boolean> =>
  error instanceof DroverError && error.code === 'k3s.removed' && (await hasServerToJoin(host))

const TOMBSTONE = joinPath(DATASTORE_PATHS.etcd, 'tombstone')

/**
 * Prepares a server to rejoin after its etcd member was removed. Waits for k3s's tombstone file, which makes
 * the next start move the old data away instead of failing again. Then stops k3s, which would otherwise keep
 * logging the removal.
 */
const prepareRejoin = async (host: HostWriter, context: Context): Promise<void> => {
  context.reportProgress(
    'its etcd member has been removed in the meantime; restarting k3s so that it joins again',
  )
  await poll(host, { intervalMs: 500, retries: MAX_POLLS, signal: context.signal }, () =>
    host.files.has(TOMBSTONE),
  )
  await host.units.stop(k3sUnitOf(context.params.role))
}

/** Fixes the cause of a failed start and starts k3s again. Rethrows the error if there is no known fix. */
const recoverAndRestart = async (host: HostWriter, context: Context, error: unknown): Promise<void> => {
  if (await canResetFirstStart(host, context, error)) await resetFirstStart(host, context)
  else if (await mayRejoin(host, error)) await prepareRejoin(host, context)
  else if (isCredFilesRejectedError(error)) {
    await host.units.stop(k3sUnitOf(context.params.role))
    await removeRejectedCredFiles(host, error)
  } else throw error
  await startK3sIfNeeded(host, startOf(context))
}

const apply = async (host: HostWriter, context: Context): Promise<{ seconds: number; cured: boolean }> => {
  const { role, ca, certificates } = context.params
  if (ca !== undefined) await pinTokens(host, role, ca)
  if (await wasFirstStartResetInterrupted(host, context)) await resetFirstStart(host, context)
  if (!(await host.units.state(k3sUnitOf(role))).enabled) await host.units.enable(k3sUnitOf(role))
  const isOtherFlannel = await mayChangeFlannelBackend(host, context.params)
  if (await needsCertificateRenewal(host, certificates))
    await renewCertificates(host, role, context.reportProgress)
  const isFirst = !(await host.files.has(HOST_PATHS.wasActive))
  await startK3sIfNeeded(host, startOf(context))
  try {
    await awaitStart(host, context)
  } catch (error) {
    await recoverAndRestart(host, context, error)
    await awaitStart(host, context)
  }
  await saveTokenList(host, isFirst)
  await cleanUpOldFlannelBackend(host, isOtherFlannel)
  return { seconds: Math.round(context.elapsed() / 1000), cured: await wasFirstStartReset(host, context) }
}

const verify: StepModule<'k3s.start'>['verify'] = async (host, context, receipt) => {
  const log = openStartLog(
    host,
    k3sUnitOf(context.params.role),
    (await readK3sStartRecord(host))?.cursor ?? '',
  )
  const status = await poll(
    host,
    { intervalMs: 500, retries: MAX_POLLS, signal: context.signal, until: (last) => last === null },
    async () => {
      const reason = await k3sNotReadyReason(host, context.params)
      if (reason === null) return null
      await log.poll(await host.units.state(k3sUnitOf(context.params.role)))
      const progress = withStartProgress(reason, log.lines)
      context.reportProgress(progress)
      return progress
    },
  )
  if (status !== null)
    throw new DroverError('k3s.start', status, { evidence: log.lines.slice(-40).join('\n') })
  return ReceiptSchema.parse(receipt ?? { seconds: 0, cured: false })
}

/**
 * True if this joining server may already be an etcd voter, even if its etcd doesn't respond. Stopping it
 * could cost the others their quorum, so it is left running. The member directory only exists once etcd has
 * admitted it.
 */
const mayVote = async (host: HostReader, { params }: Context): Promise<boolean> =>
  params.role === 'server' && (await host.files.has(DATASTORE_PATHS.member)) && (await hasServerToJoin(host))

const MAX_UNDO_POLLS = 60

/**
 * Renewing certificates stops k3s instead of restarting it, so undo has to start it again. Waits up to a
 * minute for it.
 */
const startAgain = async (host: HostWriter, name: string, started: string): Promise<void> => {
  await host.files.write(HOST_PATHS.started, started, 0o644)
  await host.units.start(name)
  await poll(
    host,
    { intervalMs: 1000, retries: MAX_UNDO_POLLS },
    async () => (await host.units.state(name)).active === 'active',
  )
}

const restoreStartRecord = async (
  host: HostWriter,
  { params: { role, certificates } }: Context,
  { started, active }: z.infer<typeof NotesSchema>,
): Promise<void> => {
  if (started === null) await host.files.remove(HOST_PATHS.started)
  else if (!active) await host.files.write(HOST_PATHS.started, started, 0o644)
  else if (certificates !== undefined) await startAgain(host, k3sUnitOf(role), started)
}

const rollBack = async (
  host: HostWriter,
  context: Context,
  before: z.infer<typeof NotesSchema>,
): Promise<void> => {
  const name = k3sUnitOf(context.params.role)
  if (!before.active && (await mayVote(host, context)))
    throw new DroverError(
      'k3s.start',
      'k3s is left running: its etcd member may be a voter, and stopping it could cost the quorum',
    )
  if (!before.active) await host.units.stop(name)
  if (!before.active && before.pinned !== undefined) await pinTokens(host, context.params.role, before.pinned)
  if (!before.enabled && (await host.units.state(name)).enabled) await host.units.disable(name)
  await restoreStartRecord(host, context, before)
}

/** Starts k3s, or restarts it if it runs with outdated settings, and waits until it is up. */
export const k3sStartStep: StepModule<'k3s.start'> = {
  kind: 'k3s.start',
  check,
  note: async (host, context) => {
    const unit = await host.units.state(k3sUnitOf(context.params.role))
    return {
      pinned: await readPinnedCaHash(host, context.params.role),
      active: isUnitRunning(unit),
      enabled: unit.enabled,
      started: await host.files.text(HOST_PATHS.started),
    }
  },
  apply,
  verify,
  undo: (host, context, notes) => rollBack(host, context, NotesSchema.parse(notes)),
}
