import { ClusterSpecSchema, isObject } from '@drover/protocol'
import { lenientSchemaOf } from './lenient-schema.ts'
import { type JsonFields } from './schema-helpers.ts'

/** The version of the JSON that this coordinator stores. Raise it with each new entry of {@link UPGRADES}. */
export const JSON_VERSION = 3

/** Turns one kind of document from the version before `to` into that version. The result is validated. */
type Upgrade = {
  readonly to: number
  readonly document: string
  readonly apply: (stored: JsonFields) => JsonFields
}

/** The defaults that stop no pod and close no port, which a stored spec therefore gets without a plan. */
const HARMLESS_DEFAULTS = lenientSchemaOf(
  ClusterSpecSchema.pick({ snapshots: true, volumeBackups: true, applicationHealth: true }),
  'filled',
)

/** All upgrades, oldest first. Version 1 is what was stored before rows had a version. */
const UPGRADES: readonly Upgrade[] = [
  // A spec approved before schedules existed takes no snapshots until it is applied again.
  { to: 2, document: 'spec', apply: (spec) => ({ snapshots: false, ...spec }) },
  { to: 3, document: 'spec', apply: (spec) => HARMLESS_DEFAULTS.safeParse(spec).data ?? spec },
]

/**
 * Upgrades a stored document to the current version, in memory only, so that a plan's bytes and hash never
 * change. The spec and resolved config inside a plan get their own upgrades.
 */
export const upgradeStoredJson = (document: string, stored: unknown, version: number): unknown => {
  if (version === JSON_VERSION || !isObject(stored)) return stored
  const parts =
    document === 'plan'
      ? {
          spec: upgradeStoredJson('spec', stored['spec'], version),
          settled: upgradeStoredJson('resolved config', stored['settled'], version),
        }
      : {}
  return UPGRADES.filter((one) => one.document === document && one.to > version).reduce<JsonFields>(
    (value, { apply }) => apply(value),
    { ...stored, ...parts },
  )
}
