import { type PlannerHarness, logEvent, type HarnessHost } from './harness.ts'

/**
 * Advances the test of a host's new firewall rules: either a probe from outside gets through, or time runs
 * out and the host rolls the rules back.
 */
export const advanceFirewallTrial = (harness: PlannerHarness, host: HarnessHost): void => {
  const { staged } = host.facts.firewall
  if (staged === null || host.trialEnds === null) return
  if (!host.unreachable && host.facts.witnessed !== staged.rules) {
    host.facts = { ...host.facts, witnessed: staged.rules }
    logEvent(harness, `${host.name}: reached from outside`)
  } else if (host.trialEnds <= harness.now) {
    host.facts = { ...host.facts, firewall: { ...host.facts.firewall, staged: null }, witnessed: null }
    host.trialEnds = null
    logEvent(harness, `${host.name}: new rules taken back`)
  }
}
