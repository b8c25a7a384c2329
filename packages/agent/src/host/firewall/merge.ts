import { FRONT_END_NAMES, type FrontEndName, type Ruleset } from '@drover/protocol'
import { passesOf } from '../../core/firewall/passes.ts'
import type { PartsReader, PartsWriter } from '../parts.ts'
import { FIREWALL_AT } from './at.ts'
import type { Difference, FrontEnd } from './front-end.ts'
import { FRONT_ENDS } from './front-ends/index.ts'

/** Returns the enabled firewall front ends, each with the evidence that it is on. */
export const frontEndsOn = async (
  host: PartsReader,
): Promise<readonly (FrontEnd & { readonly why: string })[]> => {
  const all = await Promise.all(
    Object.values(FRONT_ENDS).map(async (one) => ({ ...one, why: await one.whyOn(host) })),
  )
  return all.flatMap(({ why, ...one }) => (why === null ? [] : [{ ...one, why }]))
}

/** Compares each enabled front end with the exact rules it needs to allow these rulesets' traffic. */
export const compareFrontEnds = async (
  host: PartsReader,
  rulesets: readonly Ruleset[],
): Promise<readonly (Difference & { readonly frontEnd: FrontEnd })[]> =>
  Promise.all(
    (await frontEndsOn(host)).map(async (frontEnd) => ({
      frontEnd,
      ...(await frontEnd.compare(host, rulesets.flatMap(passesOf))),
    })),
  )

/**
 * Adds the missing rules to each front end. Allowing more traffic can't lock anyone out, so no trial is
 * needed.
 */
export const openFrontEnds = async (host: PartsWriter, rulesets: readonly Ruleset[]): Promise<void> => {
  for (const { frontEnd, lacking } of await compareFrontEnds(host, rulesets))
    if (lacking.length > 0) await frontEnd.add(host, lacking)
}

/** Adds the missing rules to each front end, and removes Drover's rules that are no longer needed. */
export const alignFrontEnds = async (host: PartsWriter, rulesets: readonly Ruleset[]): Promise<void> => {
  for (const { frontEnd, lacking, surplus } of await compareFrontEnds(host, rulesets)) {
    if (lacking.length > 0) await frontEnd.add(host, lacking)
    await frontEnd.remove(host, surplus)
  }
}

/** Returns the firewall front end that Drover disabled, or null. */
export const readReplaced = async (host: PartsReader): Promise<FrontEndName | null> => {
  const noted = (await host.files.text(FIREWALL_AT.replaced))?.trim()
  return FRONT_END_NAMES.find((name) => name === noted) ?? null
}

/**
 * Enables or disables a front end. A marker file exists for as long as Drover may be the reason that it is
 * off.
 */
export const turnFrontEnd = async (
  host: PartsWriter,
  name: FrontEndName,
  to: 'on' | 'off',
): Promise<void> => {
  if (to === 'off') await host.files.write(FIREWALL_AT.replaced, `${name}\n`, 0o600)
  await FRONT_ENDS[name].turn(host, to)
  if (to === 'on') await host.files.remove(FIREWALL_AT.replaced)
}

/** Removes all of Drover's rules and files from every front end. */
export const forgetFrontEnds = async (host: PartsWriter): Promise<void> => {
  await alignFrontEnds(host, [])
  for (const frontEnd of Object.values(FRONT_ENDS)) await frontEnd.forget(host)
}
