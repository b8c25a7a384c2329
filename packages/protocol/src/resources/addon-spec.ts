import * as z from 'zod'
import { NameSchema } from '../ids.ts'
import { type Json, JsonSchema } from '../json.ts'

export const MAX_MANIFEST_CHARS = 524_288
/** The size limit for a request that contains a spec and its files. */
export const MAX_SPEC_REQUEST_BYTES = 1_048_576

/** The error text for an oversized manifest, including the remedy. */
export const MANIFEST_TOO_LONG =
  'is larger than 512 KiB, the limit for a manifest: split it into two add-ons, or install it with a HelmChart object or kubectl'

/** Any JSON value. It is not a recursive schema, because the OpenAPI description can't represent one. */
const ValueSchema = z
  .unknown()
  .refine(
    (value) => JsonSchema.safeParse(value).success,
    'must be text, numbers, true, false, lists or keys',
  ) as z.ZodType<Json>

/** An add-on in a cluster spec: software to run on the cluster, with its settings. */
export const AddonSpecSchema = z.strictObject({
  name: NameSchema.describe('a built-in add-on such as metallb, or any other name with a manifest'),
  version: z
    .string()
    .regex(/^v?\d+\.\d+\.\d+(?:[-+][\w.+-]{1,40})?$/, 'must be a complete version, such as 1.12.1')
    .optional()
    .describe("the Helm chart's version; default: the one pinned in this Drover release"),
  chart: z
    .string()
    .regex(
      /^(?:(?:https|oci):\/\/\S{1,300}|sha256:[0-9a-f]{64})$/,
      'must be an https:// or oci:// address, or sha256: and the hash of a chart in the cache',
    )
    .optional()
    .describe("the Helm repository, if not the chart's default one"),
  values: z
    .record(z.string(), ValueSchema)
    .optional()
    .describe("Helm values, which override Drover's defaults"),
  pool: z
    .array(
      z.string().regex(/^[0-9A-Fa-f.:]+(?:-[0-9A-Fa-f.:]+|\/\d+)$/, 'must be such as 10.0.0.100-10.0.0.150'),
    )
    .min(1)
    .max(16)
    .optional()
    .describe('metallb: the addresses that it may assign to Services'),
  email: z
    .email()
    .max(200)
    .optional()
    .describe("cert-manager: the contact address for Let's Encrypt; setting it creates the issuers"),
  manifest: z
    .string()
    .min(1)
    .max(MAX_MANIFEST_CHARS)
    .optional()
    .describe('the Kubernetes objects that it consists of, as YAML'),
})
export type AddonSpec = z.infer<typeof AddonSpecSchema>
