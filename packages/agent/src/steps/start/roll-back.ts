import { canDowngradeInPlace, DroverError, type ErrorCode, errorMessageOf, k3sUnitOf } from '@drover/protocol'
import { type K3sStartRecord, renderStateFile } from '../../core/k3s/install/markers.ts'
import { parseK3sVersionOutput } from '../../core/k3s/install/programs.ts'
import { findK3sStartFault } from '../../core/k3s/start-faults.ts'
import { notVotingReason } from '../../core/etcd/membership.ts'
import type { UndoReport } from '../../core/step-machine.ts'
import { readEtcdMemberFact } from '../../facts/readers/etcd.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { hasEtcdPeers } from '../../host/read/k3s-fault.ts'
import {
  HOST_PATHS,
  k3sPrograms,
  readInstalledK3sState,
  readK3sInstallRecord,
  readK3sStartRecord,
} from '../../host/read/k3s-markers.ts'
import type { StepContext } from '../shared/step.ts'
import { cleanUpOldFlannelBackend } from './flannel-cleanup.ts'
import { k3sNotReadyReason, POLLS_AFTER_RESTART, waitUntilK3sStable } from '../k3s/wait-until-stable.ts'
import { startK3sIfNeeded } from '../k3s/start-k3s.ts'
import { openStartLog, waitUntilK3sUp } from '../k3s/wait-until-up.ts'
import {
  type K3sIdentity,
  readK3sIdentity,
  readWorkingSettings,
  restoreWorkingSettings,
  type WorkingSettings,
} from '../k3s/working-settings.ts'
import { type ProgressTimer, startProgressTimer } from '../../host/progress-timer.ts'

type Context = StepContext<'k3s.start'>

/** What a rollback restores. Each part is null if it hasn't changed. */
type Rollback = {
  readonly settings: WorkingSettings | null
  readonly binary: { readonly sha256: string; readonly version: string } | null
}

/** Why a change can't be rolled back. `advice` replaces the usual advice. */
type Refusal = { readonly why: string; readonly advice?: string }

/**
 * The start failures that a rollback may fix. The others concern tokens, etcd membership or other hosts, so
 * earlier settings wouldn't help.
 */
const CURABLE_CODES: ReadonlySet<ErrorCode | null> = new Set(['k3s.start', 'k3s.port', 'k3s.mismatch'])

/** True if k3s itself has failed. Waiting for its servers or its etcd peers doesn't count as a failure. */
const hasFailed = async (host: HostReader, { params }: Context, start: K3sStartRecord): Promise<boolean> => {
  const log = openStartLog(host, params.role, start.cursor)
  await log.read()
  const isGivenUp = (await host.units.state(k3sUnitOf(params.role))).active === 'failed'
  const fault = findK3sStartFault(log.diagnostic, isGivenUp)
  if (fault !== null) return CURABLE_CODES.has(fault.code) && fault.reason !== 'NodePasswordRejected'
  if (params.role === 'agent') return false
  if ((await hasEtcdPeers(host, params.role)) && notVotingReason(await readEtcdMemberFact(host)) !== null)
    return false
  return (await k3sNotReadyReason(host, params)) !== null
}

const IDENTITY_CHANGES: readonly (readonly [keyof K3sIdentity, string])[] = [
  ['incarnation', 'a snapshot was restored'],
  ['etcd', 'the datastore has moved to etcd'],
  ['address', "the host's address has changed"],
  ['credentials', 'a token, CA or encryption key has changed'],
]

const planSettings = async (
  host: HostReader,
  { params }: Context,
  before: K3sStartRecord,
): Promise<WorkingSettings | Refusal> => {
  const saved = await readWorkingSettings(host)
  const identity = await readK3sIdentity(host, params.role)
  const changed = IDENTITY_CHANGES.find(([key]) => saved !== null && saved.identity[key] !== identity[key])
  if (saved?.digest !== before.settings)
    return { why: 'it has no copy of the settings that k3s last ran with' }
  return changed === undefined ? saved : { why: changed[1] }
}

const planBinary = async (
  host: HostReader,
  { params: { role, cluster, datastore } }: Context,
  { before, failed }: StartRecords,
): Promise<NonNullable<Rollback['binary']> | Refusal> => {
  if ((await host.files.sha256(HOST_PATHS.previousBinary)) !== before.binary)
    return { why: 'it has no copy of the previous k3s binary' }
  const version =
    before.version ??
    parseK3sVersionOutput((await host.tools.runVersion(HOST_PATHS.previousBinary)).stdout) ??
    ''
  const from = failed.version ?? ''
  if (role === 'agent' || canDowngradeInPlace({ from, to: version }, datastore === 'etcd'))
    return { sha256: before.binary, version }
  return {
    why: `k3s ${version} can't use a datastore that ${from} may have changed`,
    advice: `, or restore the snapshot from before the upgrade with the command that \`drover status ${cluster}\` shows`,
  }
}

/** The records of k3s's last start before the step, and of the step's own failed start. */
type StartRecords = { readonly before: K3sStartRecord; readonly failed: K3sStartRecord }

const planRollback = async (
  host: HostReader,
  context: Context,
  starts: StartRecords,
): Promise<Rollback | Refusal | null> => {
  const { before, failed } = starts
  const { settings: digest, earlier } = await readInstalledK3sState(host, context.params.role)
  // An older Drover agent recorded the digest in another format.
  const hasSameSettings = failed.settings === digest && [digest, ...earlier].includes(before.settings)
  const settings = hasSameSettings ? null : await planSettings(host, context, before)
  if (settings !== null && 'why' in settings) return settings
  const binary = before.binary === failed.binary ? null : await planBinary(host, context, starts)
  if (binary !== null && 'why' in binary) return binary
  return settings === null && binary === null ? null : { settings, binary }
}

const restoreBinary = async (host: HostWriter, binary: NonNullable<Rollback['binary']>): Promise<void> => {
  await host.files.duplicate(HOST_PATHS.previousBinary, k3sPrograms(host).binary)
  const [record, stat] = await Promise.all([
    readK3sInstallRecord(host),
    host.files.stat(k3sPrograms(host).binary),
  ])
  const file = { bytes: stat?.bytes ?? 0, modifiedMs: stat?.modifiedMs ?? 0 }
  const restored = { links: [], images: {}, ...record, ...binary, ...file }
  await host.files.write(HOST_PATHS.installed, renderStateFile(restored), 0o644)
}

/**
 * The order ID that is written to the start record once all files are restored. It tells a resumed undo not
 * to restore them again.
 */
const rollbackOrderOf = ({ order }: Context): string => `${order.id}-rollback`

/**
 * The wait for k3s ends after this long without progress, which leaves time to report before the undo's
 * timeout.
 */
const WAIT_MS = 100_000

/** Starts k3s with the restored files. Returns a phrase that describes k3s's state, for the undo's report. */
const restart = async (host: HostWriter, context: Context, before: K3sStartRecord): Promise<string> => {
  const { role, datastore, certificates } = context.params
  // Stop the failing process first, so that its last errors aren't taken for those of the new one.
  if ((await readK3sStartRecord(host))?.order !== rollbackOrderOf(context))
    await host.units.stop(k3sUnitOf(role))
  await startK3sIfNeeded(host, { role, order: rollbackOrderOf(context), shared: before.shared, certificates })
  const { cursor = '' } = (await readK3sStartRecord(host)) ?? {}
  const { restarts } = await host.units.state(k3sUnitOf(role))
  await waitUntilK3sUp(host, context, { role, cursor, restarts })
  if (!context.signal.aborted)
    await waitUntilK3sStable(host, context, { role, datastore, polls: POLLS_AFTER_RESTART })
  if (context.signal.aborted) return 'and k3s is still starting'
  await cleanUpOldFlannelBackend(host, false)
  return 'and k3s is running again'
}

const retryCommand = ({ order, params }: Context): string =>
  order.run === null ? `drover apply ${params.cluster}` : `drover retry ${order.run}`

type Progress = StartRecords & { readonly rollback: Rollback; readonly timer: ProgressTimer }

const performRollback = async (
  host: HostWriter,
  context: Context,
  { before, rollback: { settings, binary }, timer }: Progress,
): Promise<UndoReport> => {
  const next = `Correct the spec or return to the previous one, with \`drover apply -f SPEC\`. To try the same change again, run \`${retryCommand(context)}\`.`
  const rolledBack = 'Drover rolled this host back to its last working settings and k3s version'
  context.reportProgress('rolling back to the last working settings and k3s version')
  try {
    if (settings !== null) await restoreWorkingSettings(host, context.params.role, settings)
    if (binary !== null) await restoreBinary(host, binary)
    const reportProgress = (status: string): void => {
      timer.advance(status)
      context.reportProgress(status)
    }
    const signal = AbortSignal.any([context.signal, timer.signal])
    const outcome = await restart(host, { ...context, reportProgress, signal }, before)
    return { undone: 'undone', code: 'k3s.rolled-back', outcome: `${rolledBack}, ${outcome}. ${next}` }
  } catch (error) {
    const message = errorMessageOf(error)
    const isK3sFault = error instanceof DroverError && error.code.startsWith('k3s.')
    const outcome = isK3sFault
      ? `${rolledBack}, but k3s doesn't come up with them either: ${message}`
      : `The rollback failed: ${message}`
    return { undone: 'undo-failed', code: 'k3s.no-rollback', outcome }
  }
}

/**
 * True if files differ from those of the failed start, which means that an interrupted rollback restored
 * them.
 */
const hasRestoredFiles = async (
  host: HostReader,
  context: Context,
  start: K3sStartRecord,
): Promise<boolean> => {
  const { binary, settings } = await readInstalledK3sState(host, context.params.role)
  return binary !== start.binary || settings !== start.settings
}

/**
 * Restores the settings, unit and binary of the start `before`, if k3s failed after this step restarted it
 * with different ones. Returns null for any other failure. A repeated call resumes an interrupted rollback,
 * and k3s is restarted only once.
 */
export const rollBackChange = async (
  host: HostWriter,
  context: Context,
  before: K3sStartRecord,
): Promise<UndoReport | null> => {
  const timer = startProgressTimer(WAIT_MS)
  const failed = await readK3sStartRecord(host)
  if (failed?.order === rollbackOrderOf(context))
    return performRollback(host, context, {
      before,
      failed,
      timer,
      rollback: { settings: null, binary: null },
    })
  if (failed?.order !== context.order.id) return null
  if (!(await hasRestoredFiles(host, context, failed)) && !(await hasFailed(host, context, failed)))
    return null
  const rollback = await planRollback(host, context, { before, failed })
  if (rollback === null) return null
  if (!('why' in rollback)) return performRollback(host, context, { before, failed, timer, rollback })
  return {
    undone: 'irreversible',
    code: 'k3s.no-rollback',
    outcome: `Drover didn't roll back, because ${rollback.why}. Fix the cause and run \`${retryCommand(context)}\`${rollback.advice ?? ''}.`,
  }
}
