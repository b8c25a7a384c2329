import type { StepKind } from '@drover/protocol'
import type { Host } from '../host.ts'
import { killAgent, waitForJournalRecord, type JournalTrigger } from './journal-triggers.ts'
import type { Site } from './site.ts'

/**
 * The target of an injected fault: the Drover agent, a step process, the coordinator, k3s, or the host's
 * power.
 */
export type FaultTarget = 'agent' | 'step' | 'coordinator' | 'k3s' | 'power'

/**
 * A fault that kills `victim` as soon as the Drover agent on `host` writes a journal record of this `type`
 * for a step of this `kind`. A victim that doesn't restart automatically is started again.
 */
export type InjectedFault = {
  readonly host: Host
  readonly kind: StepKind
  readonly type: JournalTrigger['type']
  readonly victim: FaultTarget
}

/** Long enough for a whole cluster creation, because a fault may come at its very end. */
const TIMEOUT_MS = 280_000
/**
 * A slow poll interval. Several faults wait for their triggers at once, and must leave CPU for the cluster
 * under test.
 */
const POLL_INTERVAL_MS = 20

const killAndRestart = (site: Site, { host, victim }: InjectedFault): Promise<unknown> => {
  if (victim === 'power') return host.powerCut().then(() => host.boot())
  if (victim === 'k3s')
    return host.sh('systemctl kill --signal=KILL --kill-who=main k3s.service k3s-agent.service')
  return site.killCoordinator().then(() => site.startCoordinator())
}

/**
 * Waits for a fault's trigger and injects the fault. If the step has already finished by then, there is
 * nothing to kill, which is fine.
 */
export const injectFault = async (site: Site, fault: InjectedFault, since: number): Promise<void> => {
  const { host, kind, type, victim } = fault
  await waitForJournalRecord({ host, kind, type, since, limitMs: TIMEOUT_MS, everyMs: POLL_INTERVAL_MS })
  if (victim === 'agent' || victim === 'step')
    killAgent(site.lab.name, host, victim === 'agent' ? 'run' : 'run-step')
  else await killAndRestart(site, fault)
}
