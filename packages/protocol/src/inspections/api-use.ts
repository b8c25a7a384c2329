import * as z from 'zod'

/** With these limits, a report stays under `MAX_REPORT_BYTES`. */
export const MAX_API_USES = 80
export const MAX_UNREAD_RELEASES = 5
export const MAX_API_NAME_LENGTH = 120

const NameSchema = z.string().max(MAX_API_NAME_LENGTH)

/**
 * Finds the objects in Helm releases that use the given APIs. The report contains only names, because Helm's
 * release records hold values and Secrets.
 */
export const HELM_OBJECTS = {
  /** An empty `kinds` matches every kind of that API version. */
  params: z.strictObject({
    apis: z.array(z.strictObject({ apiVersion: NameSchema, kinds: z.array(NameSchema) })),
  }),
  report: z.strictObject({
    /**
     * The matching objects in each release's newest deployed revision. The list starts with the first object
     * of every release, so that one release can't crowd out the others.
     */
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

/** Of each of these CRDs that exists, who has installed it, and its objects. */
export const CRD_USE = {
  params: z.strictObject({ names: z.array(z.string().regex(/^[a-z][a-z\d.-]{0,119}$/)).max(MAX_API_USES) }),
  report: z.strictObject({
    crds: z
      .array(
        z.strictObject({
          name: NameSchema,
          /** The Helm release that owns it, or empty. */
          release: NameSchema,
          /** True if Helm leaves it in place when its chart drops it. */
          isKept: z.boolean(),
          /** Leaves out the objects of k3s's own Traefik. */
          count: z.int().min(0),
          /** The first object as NAMESPACE/NAME, or empty. */
          first: NameSchema,
        }),
      )
      .max(MAX_API_USES),
  }),
} as const
