import { DISTRO_FIREWALLS, type DistroFirewall, type Ruleset } from '@drover/protocol'
import { firewallAllowancesOf } from '../../core/firewall/allowances.ts'
import type { BaseHostReader, BaseHostWriter } from '../subsystems.ts'
import { FIREWALL_PATHS } from './paths.ts'
import type { FrontEndDiff, FirewallFrontEnd } from './front-end.ts'
import { FIREWALL_FRONT_ENDS } from './front-ends/index.ts'

/** Returns the front ends that are enabled. `why` says how that was detected. */
export const enabledFrontEnds = async (
  host: BaseHostReader,
): Promise<readonly (FirewallFrontEnd & { readonly why: string })[]> => {
  const all = await Promise.all(
    Object.values(FIREWALL_FRONT_ENDS).map(async (one) => ({ ...one, why: await one.enabledEvidence(host) })),
  )
  return all.flatMap(({ why, ...one }) => (why === null ? [] : [{ ...one, why }]))
}

/**
 * For each enabled front end, returns the rules to add and to remove so that they allow exactly these
 * rulesets' traffic.
 */
export const compareFrontEnds = async (
  host: BaseHostReader,
  rulesets: readonly Ruleset[],
): Promise<readonly (FrontEndDiff & { readonly frontEnd: FirewallFrontEnd })[]> =>
  Promise.all(
    (await enabledFrontEnds(host)).map(async (frontEnd) => ({
      frontEnd,
      ...(await frontEnd.compare(host, rulesets.flatMap(firewallAllowancesOf))),
    })),
  )

/** Receives a line about the change that is in progress. */
export type OnProgress = (detail: string) => void

/**
 * Reports each command that is run on the host, which extends a step's timeout. ufw needs a command for each
 * rule and firewalld about 14 in all, and each takes seconds on a slow host.
 */
const withProgress = (host: BaseHostWriter, action: string, onProgress?: OnProgress): BaseHostWriter => {
  let count = 0
  const run: BaseHostWriter['units']['run'] = (command) => {
    count += 1
    onProgress?.(`${action}: command ${String(count)}`)
    return host.units.run(command)
  }
  return { ...host, units: { ...host.units, run } }
}

/**
 * Adds the missing rules to the front ends. Allowing more traffic can't lock anyone out, so this needs no
 * rollback timer.
 */
export const allowInFrontEnds = async (
  host: BaseHostWriter,
  rulesets: readonly Ruleset[],
  onProgress?: OnProgress,
): Promise<void> => {
  for (const { frontEnd, lacking } of await compareFrontEnds(host, rulesets))
    if (lacking.length > 0)
      await frontEnd.add(withProgress(host, `adding rules to ${frontEnd.name}`, onProgress), lacking)
}

/** Adds the missing rules to the front ends, and removes Drover's rules that are no longer needed. */
export const syncFrontEnds = async (
  host: BaseHostWriter,
  rulesets: readonly Ruleset[],
  onProgress?: OnProgress,
): Promise<void> => {
  for (const { frontEnd, lacking, surplus } of await compareFrontEnds(host, rulesets)) {
    const reporting = withProgress(host, `updating the rules of ${frontEnd.name}`, onProgress)
    if (lacking.length > 0) await frontEnd.add(reporting, lacking)
    await frontEnd.remove(reporting, surplus)
  }
}

/** Returns the firewall front end that Drover disabled, or null. */
export const readReplacedFrontEnd = async (host: BaseHostReader): Promise<DistroFirewall | null> => {
  const recorded = (await host.files.text(FIREWALL_PATHS.replaced))?.trim()
  return DISTRO_FIREWALLS.find((name) => name === recorded) ?? null
}

/**
 * Enables or disables ufw or firewalld. A file records which one Drover disabled. It is written before
 * disabling and removed after re-enabling, so that a crash can't lose that record.
 */
export const setFrontEndState = async (
  host: BaseHostWriter,
  name: DistroFirewall,
  to: 'on' | 'off',
): Promise<void> => {
  if (to === 'off') await host.files.write(FIREWALL_PATHS.replaced, `${name}\n`, 0o600)
  await FIREWALL_FRONT_ENDS[name].turn(host, to)
  if (to === 'on') await host.files.remove(FIREWALL_PATHS.replaced)
}

/** Removes all of Drover's rules and files from the front ends. */
export const cleanUpFrontEnds = async (host: BaseHostWriter): Promise<void> => {
  await syncFrontEnds(host, [])
  for (const frontEnd of Object.values(FIREWALL_FRONT_ENDS)) await frontEnd.cleanUp(host)
}
