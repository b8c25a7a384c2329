import { type HealthResult, k3sUnitOf, redactSecrets, type Role } from '@drover/protocol'
import { isDiagnosticLine } from '../core/k3s/log-lines.ts'
import { WHILE_STARTING } from '../core/k3s/repeated-errors.ts'
import { findK3sStartFault, isWaitingForEtcd } from '../core/k3s/start-faults.ts'
import type { HostReader } from '../host/host.ts'
import { DATASTORE_PATHS } from '../host/read/datastore.ts'
import { isK3sUp, isProcessFrozen } from '../host/read/services.ts'
import { completeFault, hasEtcdPeers, readK3sLog } from '../host/read/k3s-fault.ts'
import { k3sPrograms, readK3sStartRecord, unitFileOf } from '../host/read/k3s-markers.ts'
import { createRepeatedErrorTracker, type RepeatedErrorTracker } from '../host/read/repeated-errors.ts'
import { isUnitRunning, type UnitState } from '../host/units.ts'

/**
 * Checks that k3s is up, and otherwise works out why not. It remembers earlier calls to recognise a crash
 * loop.
 */
export type DiagnoseK3s = (host: HostReader, role: Role) => Promise<HealthResult>

/** A crash loop is over once one k3s process has been up for this long. */
const STABLE_MS = 20_000
const STALLED_MS = 300_000
const MAX_LINES = 60
const MAX_LINE_LENGTH = 1000

/** What is known about the time since k3s last ran stably. */
type Outage = {
  /** systemd's restart counter at that time. */
  restarts: number
  /** `state` identifies the current k3s process and whether it is up. `since` is when `state` last changed. */
  state: string
  since: number
  cursor: string
  lines: readonly string[]
  track: RepeatedErrorTracker
}

const logFrom = (cursor: string): Pick<Outage, 'cursor' | 'lines' | 'track'> => ({
  cursor,
  lines: [],
  track: createRepeatedErrorTracker(WHILE_STARTING),
})

const failedResult = (reason: string, subject?: string): HealthResult => ({
  status: 'failed',
  reason,
  ...(subject === undefined ? {} : { subject }),
})

const STARTING_RESULT: HealthResult = { status: 'unknown', reason: 'K3sStarting' }

/** Finds the faults that need no log, and that systemd's `active` can hide. */
const checkProcess = async (host: HostReader, role: Role, unit: UnitState): Promise<HealthResult | null> => {
  if (unit.load === 'masked') return failedResult('K3sMasked')
  if (!(await host.files.has(unitFileOf(role)))) return failedResult('K3sUninstalled')
  if (unit.pid !== undefined && (await isProcessFrozen(host, unit.pid))) return failedResult('K3sFrozen')
  const isRemoved =
    role === 'server' && unit.active === 'active' && (await host.files.has(DATASTORE_PATHS.tombstone))
  return isRemoved ? failedResult('MemberRemoved') : null
}

const checkBinary = async (host: HostReader): Promise<HealthResult | null> => {
  const { binary } = k3sPrograms(host)
  const stat = await host.files.stat(binary)
  if (stat === null) return failedResult('BinaryMissing', binary)
  return (stat.mode & 0o111) === 0 ? failedResult('BinaryNotExecutable', binary) : null
}

/** systemd counts a restart only when it begins, five seconds after the exit. */
const isCrashLooping = (unit: UnitState, outage: Outage): boolean =>
  unit.restarts - outage.restarts + (unit.sub.startsWith('auto-restart') ? 1 : 0) >= 2

const faultInLog = async (
  host: HostReader,
  lines: readonly string[],
  isDown: boolean,
): Promise<HealthResult | null> => {
  const found = findK3sStartFault(lines, isDown)
  if (found === null) return null
  const { reason, subject, message } = await completeFault(host, found)
  return { ...failedResult(reason, subject?.slice(0, 200)), evidence: message.slice(0, 400) }
}

const diagnoseStopped = async (host: HostReader, { lines }: Outage): Promise<HealthResult> => {
  if (!lines.slice(-3).some((line) => line.includes('Start request repeated')))
    return failedResult('K3sStopped')
  const fault = await faultInLog(host, lines, true)
  return fault === null || fault.reason === 'CrashLoop'
    ? { ...fault, ...failedResult('StartLimitHit') }
    : fault
}

type Observation = { readonly unit: UnitState; readonly outage: Outage; readonly elapsedMs: number }

const diagnoseStarting = async (
  host: HostReader,
  role: Role,
  { unit, outage, elapsedMs }: Observation,
): Promise<HealthResult> => {
  const { lines } = outage
  const isDown = isCrashLooping(unit, outage)
  const isWaiting = isWaitingForEtcd(lines) && (await hasEtcdPeers(host, role))
  // A server exits when etcd loses quorum, so ignore earlier exits if the server is now waiting for etcd.
  const fault = await faultInLog(host, lines, isDown && !isWaiting)
  if (fault !== null) return fault
  if (isWaiting) return { status: 'unknown', reason: 'WaitingForPeers' }
  if (isDown) return failedResult('CrashLoop', 'it logs no error')
  return elapsedMs > STALLED_MS ? failedResult('StartStalled') : STARTING_RESULT
}

const diagnose = async (host: HostReader, role: Role, seen: Observation): Promise<HealthResult> => {
  const { unit, outage } = seen
  const isWanted = (line: string): boolean => isDiagnosticLine(line) || WHILE_STARTING.isError(line)
  const more = await readK3sLog(host, role, { after: outage.cursor, isWanted })
  const lines = more.lines
    .filter(isDiagnosticLine)
    .slice(-MAX_LINES)
    .map((line) => redactSecrets(line, []).slice(0, MAX_LINE_LENGTH))
  outage.cursor = more.cursor
  outage.lines = [...outage.lines, ...lines].slice(-MAX_LINES)
  const isStopped = !isUnitRunning(unit) && unit.active !== 'deactivating'
  const [repeated] = await outage.track(host, { lines: more.lines, now: outage.since + seen.elapsedMs })
  const binaryFault = await checkBinary(host)
  if (binaryFault !== null) return binaryFault
  if (isStopped) return diagnoseStopped(host, outage)
  const result = await diagnoseStarting(host, role, seen)
  return repeated === undefined
    ? result
    : { evidence: `k3s keeps logging: ${repeated}`.slice(0, 400), ...result }
}

/** Ignores the numbers in k3s's errors, such as times and source ports, so that they cause no new report. */
const identityOf = (result: HealthResult): string =>
  `${JSON.stringify(result).replaceAll(/\d+/g, '')}${result.reason === 'CrashLoop' ? '' : (result.subject ?? '')}`

/** Creates the `k3s` health check. While k3s is up, it reads only the unit's state and a few small files. */
export const createK3sDiagnosis = (now: () => number = () => performance.now()): DiagnoseK3s => {
  const outage: Outage = { restarts: Infinity, state: '', since: 0, ...logFrom('') }
  let last = STARTING_RESULT
  let startCursor: string | undefined
  /** Forgets k3s's earlier log and restarts once a step has started k3s again, because they no longer apply. */
  const forgetEarlierStarts = async (host: HostReader): Promise<void> => {
    const cursor = (await readK3sStartRecord(host))?.cursor ?? ''
    if (cursor !== (startCursor ?? cursor)) Object.assign(outage, { restarts: Infinity, ...logFrom(cursor) })
    startCursor = cursor
  }
  const observe = async (host: HostReader, role: Role): Promise<HealthResult> => {
    await forgetEarlierStarts(host)
    const unit = await host.units.state(k3sUnitOf(role))
    const fault = await checkProcess(host, role, unit)
    if (fault !== null) return fault
    const isUp = await isK3sUp(host, role, unit)
    const state = `${unit.invocation} ${String(isUp)}`
    if (state !== outage.state) Object.assign(outage, { state, since: now() })
    // Restarts from before the first call don't count, and a restart by hand resets systemd's counter.
    outage.restarts = Math.min(outage.restarts, unit.restarts)
    const elapsedMs = now() - outage.since
    if (isUp && elapsedMs >= STABLE_MS) Object.assign(outage, { restarts: unit.restarts, ...logFrom('') })
    const hasJustFailed = last.status === 'failed' && unit.restarts > outage.restarts
    if (isUp && !isCrashLooping(unit, outage) && !hasJustFailed) return { status: 'passed' }
    return diagnose(host, role, { unit, outage, elapsedMs })
  }
  return async (host, role) => {
    const result = await observe(host, role)
    if (identityOf(result) !== identityOf(last)) last = result
    return last
  }
}
