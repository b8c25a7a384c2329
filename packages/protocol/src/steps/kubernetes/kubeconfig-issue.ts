import * as z from 'zod'
import { ClusterNameSchema, TimeSchema } from '../../base/ids.ts'
import { KUBECONFIG_MINUTES, KUBERNETES_ROLES } from '../../resources/kubeconfig-roles.ts'
import { createMessage } from '../../messages/format-message.ts'
import { UserNameSchema } from '../../resources/access.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

const certificates = (): z.ZodString =>
  z
    .string()
    .max(16_384)
    .regex(/^(?:-----BEGIN CERTIFICATE-----[\sA-Za-z0-9+/=]+-----END CERTIFICATE-----\s*)+$/)

export const kubeconfigIssueStep = defineStep({
  kind: 'kubeconfig.issue',
  summary:
    "Submits and approves the CertificateSigningRequest of a personal kubeconfig, and binds its user to a role. It refuses a request for any subject but that user's.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      user: UserNameSchema,
      role: z.enum(KUBERNETES_ROLES),
      csr: z.string().max(1024).describe('the certificate request, as PEM'),
      minutes: z.int().min(KUBECONFIG_MINUTES.min).max(KUBECONFIG_MINUTES.everyday),
      expiresAt: TimeSchema.describe('when the binding may be removed'),
    }),
  result: () => z.strictObject({ certificate: certificates(), ca: certificates() }),
  class: () => 'prepare',
  background: true,
  describe: ({ user, role }) => createMessage('step.kubeconfig.issue', { user, role }),
  touches: () => [],
  undo: 'undoes',
  example: {
    cluster: EXAMPLE_CLUSTER,
    incarnation: 1,
    user: 'anna',
    role: 'view',
    csr: `-----BEGIN CERTIFICATE REQUEST-----
MIHlMIGMAgEAMCoxKDAmBgNVBAMMH2Ryb3Zlcjphbm5hOmtjLWU0OTQ3NGZlMDk5
YzBiMmIwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAASO6Ot5Nhnf3BQ8VZHp5a5A
sEkh6NSI2qsrQAyiYpIv5ok/8p+GvM022iYOsScBeLFocnPvc6RflH0A2Cx0sGPs
oAAwCgYIKoZIzj0EAwIDSAAwRQIgLujmRjyuXERgEvDLPpBAPolX9B9H38+Ojchg
6rSJiZECIQCs1Q/JSQoQdDN67RwndeX03gh64ADpGAQs4B7TNYWV1A==
-----END CERTIFICATE REQUEST-----
`,
    minutes: 480,
    expiresAt: 1_767_254_400_000,
  },
})
