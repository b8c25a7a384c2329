import * as z from 'zod'
import { NameSchema } from '../base/ids.ts'
import { type Json, JsonSchema } from '../base/json.ts'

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

const RepositoryLoginSchema = z.strictObject({
  username: z.string().min(1).max(256).optional().describe('the user name'),
  password: z.string().min(1).max(256).optional().describe('a named secret, written as ${secret:NAME}'),
  secretName: z
    .string()
    .regex(/^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/, 'must be the name of a Secret in kube-system')
    .optional()
    .describe('a Kubernetes Secret in kube-system, instead of username and password'),
})

/** An add-on in a cluster spec: software to run on the cluster, with its settings. */
export const AddonSpecSchema = z.strictObject({
  name: NameSchema.describe(
    'a built-in add-on such as metallb, or any other name with a chart or a manifest',
  ),
  managed: z
    .boolean()
    .optional()
    .describe('false: hand it over to another tool. Its objects stay, and Drover no longer changes them'),
  repository: z
    .string()
    .regex(
      /^(?:https?|oci):\/\/[^\s/]\S{0,299}$/,
      "must be an https://, http:// or oci:// address; helm repo list shows the address behind a repository's name",
    )
    .optional()
    .describe("the Helm repository; default for a built-in add-on: its project's"),
  chart: z
    .string()
    .regex(
      /^(?:(?:https?|oci):\/\/\S{1,300}|sha256:[0-9a-f]{64}|[\w.][\w./+-]{0,199})$/,
      "must be a chart's name, its https:// or oci:// address, or sha256: and the hash of a chart in the cache",
    )
    .optional()
    .describe("the chart's name in the repository, its own address, or sha256:HASH for one in the cache"),
  version: z
    .string()
    .regex(
      /^v?\d+\.\d+\.\d+(?:[-+][\w.+-]{1,100})?$/,
      'must be a complete version, such as 1.12.1: with a range or latest, k3s could upgrade the chart without a plan',
    )
    .optional()
    .describe(
      "the Helm chart's version; default for a built-in add-on: the one pinned in this Drover release",
    ),
  namespace: NameSchema.optional().describe(
    "the chart's namespace, which is created; default: the add-on's name",
  ),
  auth: RepositoryLoginSchema.optional().describe('the login for a private repository'),
  ca: z.string().min(1).max(65_536).optional().describe('the CA certificate of the repository, as PEM'),
  plainHttp: z.boolean().optional().describe('the oci:// registry has no TLS'),
  bootstrap: z.boolean().optional().describe('install it before Nodes are Ready, as a CNI needs'),
  timeout: z
    .string()
    .regex(/^(?:[1-9]\d{0,2}m|[1-9]h)$/, 'must be minutes or hours, such as 30m or 1h')
    .optional()
    .describe('how long it may take to become ready; default: 15m'),
  rollback: z
    .boolean()
    .optional()
    .describe(
      "whether a change that doesn't become ready is rolled back; default: unless a release with a claim changes version",
    ),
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
