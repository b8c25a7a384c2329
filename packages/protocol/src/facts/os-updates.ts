import * as z from 'zod'
import { RequestIdSchema, TimeSchema } from '../ids.ts'
import { defineFactWithView } from './define-fact.ts'

/** A report names only this many packages, because every host repeats it. */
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

/** Rules see only whether the host is supported, and which request it served last. */
export const osUpdatesFact = defineFactWithView({
  schema: OsUpdateStatusSchema,
  bare: {},
  view: ({ isUnsupported, last }): OsUpdatesView => ({
    ...(isUnsupported === undefined ? {} : { isUnsupported }),
    ...(last === undefined ? {} : { request: last.request }),
  }),
})
