import { DroverError, type Role, type StepKind, unitOf } from '@drover/protocol'
import { lastSaid, type StartFault, startFault } from '../../core/k3s/start-faults.ts'
import { withProgress } from '../../core/k3s/start-progress.ts'
import type { HostReader } from '../../host/host.ts'
import type { UnitState } from '../../host/units.ts'
import { unitIsUp } from '../../host/read/unit-is-up.ts'
import type { StepContext } from '../step.ts'

/** The role to wait for, and the restart count and log cursor from before the start. */
export type Awaited = { readonly role: Role; readonly cursor: string; readonly restarts: number }

/**
 * The k3s log from a cursor onwards. `poll` reads new lines and throws if they show that waiting won't help.
 */
export type StartLog = {
  readonly lines: readonly string[]
  readonly look: (unit: UnitState) => Promise<void>
}

/** Creates a log reader that keeps the last 400 lines. Nothing is read until it is polled. */
export const openStartLog = (host: HostReader, name: string, from: string): StartLog => {
  const lines: string[] = []
  let cursor = from
  return {
    lines,
    look: async (unit) => {
      const more = await host.units.log(name, cursor)
      cursor = more.cursor
      lines.push(...more.lines)
      lines.splice(0, Math.max(0, lines.length - 400))
      const fault = startFault(lines)
      if (fault !== null) throw failure(fault, lines, unit.restarts)
    },
  }
}

/**
 * The interval between polls of the unit. Every second poll also reads its log. Each poll spawns a process.
 */
const POLL = 500

const failure = (fault: StartFault, lines: readonly string[], restarts: number): DroverError =>
  new DroverError(
    fault.code,
    `k3s failed to start: ${fault.words === '' ? '' : `${fault.words}: `}${lastSaid([fault.line]) || fault.line.slice(0, 200)}`,
    {
      evidence: `restarts: ${String(restarts)}\n${lines.slice(-40).join('\n')}`,
    },
  )

const isGone = (unit: UnitState): boolean => unit.active === 'failed' || unit.load !== 'loaded'

const told = (unit: UnitState, restarts: number, lines: readonly string[]): string => {
  const again = restarts > 0 ? ` (restarts: ${String(restarts)})` : ''
  const does = unit.active === 'activating' ? 'starting' : unit.active
  return withProgress(`k3s is ${does}${again}`, lines)
}

/**
 * Waits until k3s is up, reporting progress. Throws a k3s.* error as soon as the log shows that waiting won't
 * help.
 */
export const awaitActive = async (
  host: HostReader,
  context: Pick<StepContext<StepKind>, 'say' | 'signal'>,
  from: Awaited,
): Promise<void> => {
  const name = unitOf(from.role)
  const log = openStartLog(host, name, from.cursor)
  let before = ''
  for (let looks = 0; ; looks += 1) {
    const unit = await host.units.state(name)
    if (await unitIsUp(host, from.role, unit)) return
    if (looks % 2 === 0 || isGone(unit)) await log.look(unit)
    if (isGone(unit))
      throw new DroverError('k3s.start', `its service is ${unit.load}, ${unit.active}`, {
        evidence: log.lines.slice(-40).join('\n'),
      })
    const text = told(unit, unit.restarts - from.restarts, log.lines)
    if (text !== before) context.say(text)
    before = text
    if (context.signal.aborted) return
    await host.pause(POLL)
  }
}
