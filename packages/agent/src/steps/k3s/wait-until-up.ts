import { DroverError, k3sUnitOf, pacedMs, type Role, type StepKind } from '@drover/protocol'
import { describeCause } from '@drover/protocol/health'
import { isDiagnosticLine } from '../../core/k3s/log-lines.ts'
import { parseK3sConfigFile } from '../../core/k3s/settings/config-file.ts'
import { WHILE_STARTING } from '../../core/k3s/repeated-errors.ts'
import { findK3sStartFault, type K3sStartFault } from '../../core/k3s/start-faults.ts'
import { withStartProgress } from '../../core/k3s/start-progress.ts'
import type { HostReader } from '../../host/host.ts'
import type { UnitState } from '../../host/units.ts'
import { isK3sUp } from '../../host/read/services.ts'
import { completeFault, hasEtcdPeers, readK3sLog } from '../../host/read/k3s-fault.ts'
import { HOST_PATHS, readClaim } from '../../host/read/k3s-markers.ts'
import { createRepeatedErrorTracker } from '../../host/read/repeated-errors.ts'
import type { StepContext } from '../shared/step.ts'
import { poll, skipRepeatedMessages } from '../../host/poll.ts'

const CHECK_INTERVAL_MS = 100

/**
 * Creates the pause for a loop that waits for k3s's unit. Asking systemd starts a process, and takes CPU from
 * the starting k3s. So the loop asks rarely, and this pause ends early once the unit has touched its marker
 * file, which it does just before it becomes active.
 */
export const createPauseUntilReady = async (host: HostReader): Promise<Pick<HostReader, 'pause'>> => {
  const touchedAt = async (): Promise<number | undefined> =>
    (await host.files.stat(HOST_PATHS.wasActive))?.modifiedMs
  const before = await touchedAt()
  let shortPauses = 3
  return {
    pause: async (ms) => {
      const options = { intervalMs: CHECK_INTERVAL_MS, retries: ms / CHECK_INTERVAL_MS - 1 }
      const isTouched = await poll(
        host,
        options,
        async () => shortPauses > 0 && (await touchedAt()) !== before,
      )
      if (isTouched) shortPauses -= 1
      await host.pause(CHECK_INTERVAL_MS)
    },
  }
}

/** The role to wait for, and the restart count and log cursor from before the start. */
export type K3sStartBaseline = {
  readonly role: Role
  readonly cursor: string
  readonly restarts: number
  /** Called with the number of each poll that finds k3s not up. It ends the wait by throwing. */
  readonly check?: (count: number) => Promise<void>
}

/** The k3s log from a cursor onwards. */
export type K3sStartLog = {
  /** The last 400 lines. */
  readonly lines: readonly string[]
  /** The last 400 lines that may explain a failure. They reach back over several starts. */
  readonly diagnostic: readonly string[]
  /** Reads and returns new lines. */
  readonly read: () => Promise<readonly string[]>
  /** Reads and returns new lines. Throws if they show that waiting won't help. */
  readonly poll: (unit: UnitState) => Promise<readonly string[]>
}

const append = (lines: string[], more: readonly string[]): void => {
  lines.push(...more.slice(-400))
  lines.splice(0, Math.max(0, lines.length - 400))
}

/** Reads the names of this host and its cluster. A host is named after its Node, up to the first dot. */
const readNames = async (host: HostReader): Promise<{ cluster: string; host: string; node: string }> => {
  const claim = await readClaim(host)
  const settings = parseK3sConfigFile((await host.files.text(HOST_PATHS.dropIn)) ?? '')
  const node = settings.find(({ key }) => key === 'node-name')?.values?.[0] ?? 'HOST'
  return {
    cluster: claim?.cluster ?? 'CLUSTER',
    host: node.replace(/\..*/, ''),
    node,
  }
}

/** Describes a fault with the same cause and remedy as `drover status`, and adds k3s's own words. */
const failureMessage = async (host: HostReader, role: Role, found: K3sStartFault): Promise<string> => {
  const { reason, subject, message: logged } = await completeFault(host, found)
  // If there are other etcd members, they still have the data, so advising a snapshot restore would lose
  // writes needlessly.
  const isOneMember = reason === 'DatastoreDamaged' && (await hasEtcdPeers(host, role))
  const { message, remedy } = describeCause(isOneMember ? 'EtcdDataDamaged' : reason, {
    ...(await readNames(host)),
    role,
    subject,
  })
  const quote = reason === 'CrashLoop' ? [] : [`Its log says: ${logged.slice(0, 300).replace(/\.$/, '')}.`]
  return [message, ...quote, remedy ?? ''].join(' ').trim()
}

const isGone = (unit: UnitState): boolean => unit.active === 'failed' || unit.load !== 'loaded'

/** Creates a reader of a role's k3s log. Nothing is read until it is asked to. */
export const openStartLog = (host: HostReader, role: Role, from: string): K3sStartLog => {
  const lines: string[] = []
  const diagnostic: string[] = []
  let cursor = from
  const read = async (): Promise<readonly string[]> => {
    const more = await readK3sLog(host, role, { after: cursor })
    cursor = more.cursor
    append(lines, more.lines)
    append(diagnostic, more.lines.filter(isDiagnosticLine))
    return more.lines
  }
  return {
    lines,
    diagnostic,
    read,
    poll: async (unit) => {
      const more = await read()
      const fault = findK3sStartFault(diagnostic)
      if (fault === null || fault.code === null) return more
      // The error may be far from the end of the log, because k3s logs a lot while it shuts down.
      const errors = diagnostic.slice(-5).filter((line) => !lines.slice(-40).includes(line))
      throw new DroverError(fault.code, await failureMessage(host, role, fault), {
        evidence: [`restarts: ${String(unit.restarts)}`, ...errors, ...lines.slice(-40)].join('\n'),
      })
    },
  }
}

/** The interval between polls of the unit and its log. The marker file ends a pause early. */
const POLL_INTERVAL_MS = 2_000

const progressMessage = (unit: UnitState, restarts: number, lines: readonly string[]): string => {
  const again = restarts > 0 ? ` (restarts: ${String(restarts)})` : ''
  const status = unit.active === 'activating' ? 'starting' : unit.active
  return withStartProgress(`k3s is ${status}${again}`, lines)
}

/**
 * Waits until k3s is up, reporting progress. Throws a k3s.* error as soon as the log shows that waiting won't
 * help.
 */
export const waitUntilK3sUp = async (
  host: HostReader,
  context: Pick<StepContext<StepKind>, 'elapsed' | 'reportProgress' | 'signal'>,
  from: K3sStartBaseline,
): Promise<void> => {
  const log = openStartLog(host, from.role, from.cursor)
  const report = skipRepeatedMessages(context.reportProgress)
  const pauses = await createPauseUntilReady(host)
  const track = createRepeatedErrorTracker(WHILE_STARTING)
  let polledAt = 0
  const intervalMs = (): number => pacedMs(POLL_INTERVAL_MS, context.elapsed() - polledAt)
  await poll(pauses, { intervalMs, signal: context.signal }, async (count) => {
    polledAt = context.elapsed()
    const unit = await host.units.state(k3sUnitOf(from.role))
    if (await isK3sUp(host, from.role, unit)) return true
    const [repeated] = await track(host, { lines: await log.poll(unit), now: polledAt })
    await from.check?.(count)
    if (isGone(unit))
      throw new DroverError('k3s.start', `its service is ${unit.load}, ${unit.active}`, {
        evidence: log.lines.slice(-40).join('\n'),
      })
    const progress = progressMessage(unit, unit.restarts - from.restarts, log.lines)
    report(repeated === undefined ? progress : `${progress}; it keeps logging: ${repeated.slice(0, 400)}`)
    return false
  })
}
