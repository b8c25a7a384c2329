import { FRONT_END_NAMES, type FrontEndName, type Ruleset } from '@drover/protocol'
import { passesOf } from '../../core/firewall/passes.ts'
import type { PartsReader, PartsWriter } from '../parts.ts'
import { FIREWALL_AT } from './at.ts'
import type { Difference, FrontEnd } from './front-end.ts'
import { FRONT_ENDS } from './front-ends/index.ts'

/** The front ends that are on, each with the evidence. */
export const frontEndsOn = async (
  host: PartsReader,
): Promise<readonly (FrontEnd & { readonly why: string })[]> => {
  const all = await Promise.all(
    Object.values(FRONT_ENDS).map(async (one) => ({ ...one, why: await one.whyOn(host) })),
  )
  return all.flatMap(({ why, ...one }) => (why === null ? [] : [{ ...one, why }]))
}

/** How each front end that is on differs from one that lets through what these rules let in, and no more. */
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

/** Has them let that through. To open locks nobody out, so it needs no trial. */
export const openFrontEnds = async (host: PartsWriter, rulesets: readonly Ruleset[]): Promise<void> => {
  for (const { frontEnd, lacking } of await compareFrontEnds(host, rulesets))
    if (lacking.length > 0) await frontEnd.add(host, lacking)
}

/** The same, and takes away what Drover has opened for other rules. */
export const alignFrontEnds = async (host: PartsWriter, rulesets: readonly Ruleset[]): Promise<void> => {
  for (const { frontEnd, lacking, surplus } of await compareFrontEnds(host, rulesets)) {
    if (lacking.length > 0) await frontEnd.add(host, lacking)
    await frontEnd.remove(host, surplus)
  }
}

/** The front end that Drover has turned off; null: none. */
export const readReplaced = async (host: PartsReader): Promise<FrontEndName | null> => {
  const noted = (await host.files.text(FIREWALL_AT.replaced))?.trim()
  return FRONT_END_NAMES.find((name) => name === noted) ?? null
}

/** The note is there for as long as it may be off by our doing. */
export const turnFrontEnd = async (
  host: PartsWriter,
  name: FrontEndName,
  to: 'on' | 'off',
): Promise<void> => {
  if (to === 'off') await host.files.write(FIREWALL_AT.replaced, `${name}\n`, 0o600)
  await FRONT_ENDS[name].turn(host, to)
  if (to === 'on') await host.files.remove(FIREWALL_AT.replaced)
}

/** Leaves nothing of Drover's in any front end. */
export const forgetFrontEnds = async (host: PartsWriter): Promise<void> => {
  await alignFrontEnds(host, [])
  for (const frontEnd of Object.values(FRONT_ENDS)) await frontEnd.forget(host)
}
