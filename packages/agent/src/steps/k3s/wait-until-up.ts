import { DroverError, type Role, type StepKind, k3sUnitOf } from '@drover/protocol'
import { lastLogMessage, type K3sStartFault, findK3sStartFault } from '../../core/k3s/start-faults.ts'
import { withStartProgress } from '../../core/k3s/start-progress.ts'
import type { HostReader } from '../../host/host.ts'
import type { UnitState } from '../../host/units.ts'
import { isK3sUp } from '../../host/read/is-k3s-up.ts'
import type { StepContext } from '../shared/step.ts'
import { poll, skipRepeatedMessages } from '../../host/poll.ts'

/** The role to wait for, and the restart count and log cursor from before the start. */
export type K3sStartBaseline = { readonly role: Role; readonly cursor: string; readonly restarts: number }

/** The k3s log from a cursor onwards. `poll` reads new lines and throws if they show that waiting won't help. */
export type K3sStartLog = {
  readonly lines: readonly string[]
  readonly poll: (unit: UnitState) => Promise<void>
}

/** Creates a log reader that keeps the last 400 lines. Nothing is read until it is polled. */
export const openStartLog = (host: HostReader, name: string, from: string): K3sStartLog => {
  const lines: string[] = []
  let cursor = from
  return {
    lines,
    poll: async (unit) => {
      const more = await host.units.log(name, cursor)
      cursor = more.cursor
      lines.push(...more.lines)
      lines.splice(0, Math.max(0, lines.length - 400))
      const fault = findK3sStartFault(lines)
      if (fault !== null) throw startError(fault, lines, unit.restarts)
    },
  }
}

/** The interval between polls of the unit. Every second poll also reads its log. Each poll spawns a process. */
const POLL_INTERVAL_MS = 500

const startError = (fault: K3sStartFault, lines: readonly string[], restarts: number): DroverError =>
  new DroverError(
    fault.code,
    `k3s failed to start: ${fault.explanation === '' ? '' : `${fault.explanation}: `}${lastLogMessage([fault.line]) || fault.line.slice(0, 200)}`,
    {
      evidence: `restarts: ${String(restarts)}\n${lines.slice(-40).join('\n')}`,
    },
  )

const isGone = (unit: UnitState): boolean => unit.active === 'failed' || unit.load !== 'loaded'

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
  context: Pick<StepContext<StepKind>, 'reportProgress' | 'signal'>,
  from: K3sStartBaseline,
): Promise<void> => {
  const name = k3sUnitOf(from.role)
  const log = openStartLog(host, name, from.cursor)
  const report = skipRepeatedMessages(context.reportProgress)
  await poll(host, { intervalMs: POLL_INTERVAL_MS, signal: context.signal }, async (polls) => {
    const unit = await host.units.state(name)
    if (await isK3sUp(host, from.role, unit)) return true
    if (polls % 2 === 0 || isGone(unit)) await log.poll(unit)
    if (isGone(unit))
      throw new DroverError('k3s.start', `its service is ${unit.load}, ${unit.active}`, {
        evidence: log.lines.slice(-40).join('\n'),
      })
    report(progressMessage(unit, unit.restarts - from.restarts, log.lines))
    return false
  })
}
