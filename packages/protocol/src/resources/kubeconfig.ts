import * as z from 'zod'
import { NameSchema, TimeSchema } from '../base/ids.ts'
import { KUBECONFIG_MINUTES, KUBERNETES_ROLES } from './kubeconfig-roles.ts'
import { UserNameSchema } from './access.ts'

const KubeconfigIdSchema = z.string().regex(/^kc-[0-9a-f]{16}$/)

/** Body of POST /clusters/:name/kubeconfigs. */
export const PersonalKubeconfigBodySchema = z.strictObject({
  request: z
    .string()
    .max(1024)
    .describe(
      'a PEM certificate request for a P-256 key, without attributes. Its subject is only the UTF-8 common name `drover:USER:kc-HASH`, where HASH is the first 16 hex digits of the SHA-256 of the public key (DER)',
    ),
  role: z.enum(KUBERNETES_ROLES).describe('`admin` is cluster-admin'),
  user: UserNameSchema.optional().describe('default: you; only an admin may name someone else'),
  forMinutes: z
    .int()
    .min(KUBECONFIG_MINUTES.min)
    .max(KUBECONFIG_MINUTES.max)
    .optional()
    .describe('default: 8 hours, or until your token expires'),
  everyday: z
    .boolean()
    .optional()
    .describe(
      'for admins: by default it lasts as long as your token, up to a year, and it is bound again after a restore',
    ),
  server: NameSchema.optional().describe('the server to ask and to point at, instead of the API endpoint'),
})
export type KubeconfigBody = z.infer<typeof PersonalKubeconfigBodySchema>

const fields = {
  id: KubeconfigIdSchema,
  cluster: NameSchema,
  user: UserNameSchema,
  kubernetesUser: z.string().describe("the name in the certificate, and in Kubernetes's audit log"),
  role: z.enum(KUBERNETES_ROLES),
  state: z
    .enum(['active', 'revoking', 'revoked', 'expired'])
    .describe('`revoking`: it may still work, because no server has removed its binding yet'),
  issuedBy: z.string(),
  issuedAt: TimeSchema,
  expiresAt: TimeSchema,
  revokedBy: z.string().nullable(),
  revokedAt: TimeSchema.nullable(),
}

export const PersonalKubeconfigSchema = z.strictObject(fields).meta({ id: 'PersonalKubeconfig' })
export type PersonalKubeconfig = z.infer<typeof PersonalKubeconfigSchema>

export const IssuedKubeconfigSchema = z
  .strictObject({
    ...fields,
    server: z.string().describe('the URL of the Kubernetes API'),
    ca: z.string().describe("the API's CA, as PEM"),
    certificate: z.string().describe('the client certificate, as PEM'),
  })
  .meta({ id: 'IssuedKubeconfig' })
export type IssuedKubeconfig = z.infer<typeof IssuedKubeconfigSchema>
