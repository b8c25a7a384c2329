import * as z from 'zod'
import { Sha256Schema } from '../ids.ts'
import { defineFactWithView } from './define-fact.ts'

/**
 * The CA that the host's k3s trusts, or null if the host has no tokens from Drover. Planner rules don't see
 * the hashes: the coordinator compares them with those reported by the cluster's servers.
 */
export const trustedCaFact = defineFactWithView({
  schema: z.lazy(() =>
    z
      .strictObject({
        ca: Sha256Schema.nullable().describe(
          "of a server, its cluster's CA as k3s itself names it in server/token; null: there is none yet",
        ),
        pinned: Sha256Schema.nullable().describe(
          'the CA that a server must have before k3s sends it a token; null: it sends it to any',
        ),
      })
      .nullable(),
  ),
  bare: null,
  view: () => null,
})
