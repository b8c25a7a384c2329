import * as z from 'zod'
import { defineFact } from './define-fact.ts'
import type { DeepReadonly } from '../base/json.ts'

const DriftSchema = z.lazy(() =>
  z.strictObject({
    binary: z
      .strictObject({
        hasRun: z.boolean().describe('k3s may have been started with the file that is there now'),
      })
      .optional()
      .describe("the k3s binary is missing, or isn't the one that Drover installed"),
    files: z
      .array(z.string().max(200))
      .min(1)
      .max(8)
      .readonly()
      .optional()
      .describe(
        "the drop-in, unit, environment and token files that are missing or aren't as Drover wrote them",
      ),
    datastore: z
      .enum(['missing', 'partial'])
      .optional()
      .describe('k3s has run here, but its datastore is gone; partial: unusable parts of it are left'),
    start: z
      .enum(['recent', 'old'])
      .optional()
      .describe('recent: k3s started within the last minute, so health checks may describe the time before'),
  }),
)

/** How a host differs from what Drover set up there. */
export type HostDrift = DeepReadonly<z.infer<typeof DriftSchema>>

/** Empty on a host outside any cluster. */
export const driftFact = defineFact({ schema: DriftSchema, bare: {} })

/**
 * How the node password differs from the last password that a server accepted. Null if the password is
 * unchanged or can't be compared.
 */
export const nodePasswordFact = defineFact({
  schema: z.lazy(() => z.enum(['missing', 'changed']).nullable()),
  bare: null,
})

/**
 * Predicts a host's drift after a step has repaired the given parts. Returns an empty object if the drift
 * stays the same.
 */
export const predictDriftRepaired = (
  host: { readonly own: { readonly drift: HostDrift } } | undefined,
  parts: readonly (keyof HostDrift)[],
): { readonly drift?: HostDrift } => {
  const all = Object.entries(host?.own.drift ?? {})
  const rest = all.filter(([name]) => !parts.some((part) => part === name))
  return rest.length === all.length ? {} : { drift: Object.fromEntries(rest) }
}

type VersionFacts = {
  readonly k3s: { readonly runs?: string | undefined } | null
  readonly binary: { readonly version: string } | null
  readonly drift: HostDrift
}

/** The k3s version to display for a host: the one that Drover last started, unless the binary was replaced. */
export const displayedK3sVersion = ({ k3s, binary, drift }: VersionFacts): string | null =>
  (drift.binary === undefined ? undefined : binary?.version) ?? k3s?.runs ?? binary?.version ?? null
