import * as z from 'zod'

/** With these limits, a report stays under `MAX_REPORT_BYTES`. */
export const MAX_API_USES = 80
export const MAX_UNREAD_RELEASES = 5
export const MAX_API_NAME_LENGTH = 120

const NameSchema = z.string().max(MAX_API_NAME_LENGTH)

/** Helm's records hold values and Secrets, so a report has only names. */
export const HELM_OBJECTS = {
  /** `kinds` is empty for every kind of that API version. */
  params: z.strictObject({
    apis: z.array(z.strictObject({ apiVersion: NameSchema, kinds: z.array(NameSchema) })),
  }),
  report: z.strictObject({
    /** The objects of these APIs in each release's newest deployed revision, the first of each release first. */
    objects: z
      .array(
        z.strictObject({
          namespace: NameSchema,
          release: NameSchema,
          apiVersion: NameSchema,
          kind: NameSchema,
          name: NameSchema,
        }),
      )
      .max(MAX_API_USES),
    /** How many more objects there are. */
    omitted: z.int().min(0),
    /** The first releases whose record can't be decoded, as NAMESPACE/NAME. */
    unread: z.array(NameSchema).max(MAX_UNREAD_RELEASES),
  }),
} as const

/** The deprecated APIs that clients have requested from one API server since it started. */
export const DEPRECATED_REQUESTS = {
  params: z.strictObject({}),
  report: z.strictObject({
    /** `removedIn` is a release such as 1.32, or empty if the API doesn't announce one. */
    requests: z
      .array(z.strictObject({ apiVersion: NameSchema, resource: NameSchema, removedIn: NameSchema }))
      .max(MAX_API_USES),
  }),
} as const
