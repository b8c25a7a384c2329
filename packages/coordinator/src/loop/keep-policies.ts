import type { Context } from '../context.ts'
import { repeat } from '../repeat.ts'
import { catchUp } from './catch-up.ts'
import { renewCertificates } from './renew-certificates.ts'
import { repairClusters } from './repair.ts'

const EVERY = 5_000

/** What Drover begins by itself, each as the spec of a cluster or an earlier approval says. */
const POLICIES = [
  ['a server that is gone', repairClusters],
  ['what hosts have missed', catchUp],
  ['certificates that end', renewCertificates],
] as const

/** Looks once whether anything is due. */
export const doByPolicy = async (context: Context): Promise<void> => {
  for (const [about, policy] of POLICIES)
    await policy(context).catch((error: unknown) =>
      context.log.error({ error }, `Drover can't see to ${about}; it tries again`),
    )
}

/** Does so all the time; returns how to stop, which resolves when nothing is under way any more. */
export const keepPolicies = (context: Context): (() => Promise<void>) =>
  repeat(context, { everyMs: EVERY, failure: "what is due can't be seen to" }, () => doByPolicy(context))
