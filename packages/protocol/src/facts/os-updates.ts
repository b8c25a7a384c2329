import * as z from 'zod'
import { RequestIdSchema, TimeSchema } from '../base/ids.ts'
import { defineFact, defineFactWithView } from './define-fact.ts'
import { AddonWithPackagesSchema, PackageNamesSchema } from '../k3s/packages.ts'

/** A report names at most this many packages, because every host sends such a list. */
export const MAX_REPORTED_PACKAGES = 20
export const MAX_PACKAGE_NAME_LENGTH = 100

/** Which updates to install. */
export const OsUpdateScopeSchema = z.enum(['security', 'all'])
export type OsUpdateScope = z.infer<typeof OsUpdateScopeSchema>

/** The last OS update that Drover completed on a host. */
export const OsUpdateResultSchema = z.lazy(() =>
  z.strictObject({
    request: RequestIdSchema,
    at: TimeSchema.describe('when it began'),
    install: OsUpdateScopeSchema,
    count: z.int().min(0).describe('how many packages were updated or added'),
    packages: z
      .array(z.string().max(MAX_PACKAGE_NAME_LENGTH))
      .max(MAX_REPORTED_PACKAGES)
      .readonly()
      .describe('the names of the first 20'),
  }),
)
export type OsUpdateResult = z.infer<typeof OsUpdateResultSchema>

/** Whether Drover can update a host's OS packages, and its last update there. */
export const OsUpdateStatusSchema = z.lazy(() =>
  z.strictObject({
    isUnsupported: z.literal(true).optional().describe('the host is image-based, or has neither apt nor dnf'),
    last: OsUpdateResultSchema.optional(),
  }),
)

type OsUpdatesView = { readonly isUnsupported?: true; readonly request?: string }

/**
 * Planner rules see only whether Drover can update the host, and which update request the host completed
 * last.
 */
export const osUpdatesFact = defineFactWithView({
  schema: OsUpdateStatusSchema,
  bare: {},
  view: ({ isUnsupported, last }): OsUpdatesView => ({
    ...(isUnsupported === undefined ? {} : { isUnsupported }),
    ...(last === undefined ? {} : { request: last.request }),
  }),
})

export const MAX_REBOOT_REASONS = 8
export const MAX_REBOOT_REASON_LENGTH = 200

/** Why a host needs a reboot. */
export const RebootPendingSchema = z.lazy(() =>
  z.strictObject({
    reasons: z
      .array(z.string().max(MAX_REBOOT_REASON_LENGTH))
      .max(MAX_REBOOT_REASONS)
      .readonly()
      .describe('such as a newer kernel, or the packages that asked for a reboot'),
  }),
)

/** Absent if no reboot is pending. */
export const rebootPendingFact = defineFact({
  schema: z.lazy(() => RebootPendingSchema.optional()),
  bare: undefined,
})

/** The add-ons whose OS packages are missing on the host and can be installed by its Drover agent. */
export const installablePackagesFact = defineFact({
  schema: z.lazy(() => z.array(AddonWithPackagesSchema).max(16).readonly()),
  bare: [],
})

/** The spec's packages that Drover has installed. */
export const packagesFact = defineFact({
  schema: z.lazy(() => PackageNamesSchema.readonly().optional()),
  bare: undefined,
})
