import { CLUSTER_ROLES, type KubeconfigCredentials, kubernetesUserOf } from '@drover/protocol/kubeconfig'
import type { StepParams } from '@drover/protocol'

const B64 = '([A-Za-z0-9+/]+=*)'

/**
 * Matches k3s.yaml exactly as k3s writes it, which rules out credential plugins, insecure flags and extra
 * users. The server URL may name any host, because `bind-address` changes it and Drover doesn't use that
 * URL.
 */
const K3S_YAML_PATTERN = new RegExp(
  [
    '^apiVersion: v1',
    'clusters:',
    '- cluster:',
    `    certificate-authority-data: ${B64}`,
    '    server: (https://(?:[\\w.-]+|\\[[\\da-fA-F:.]+\\]):\\d{1,5})',
    '  name: default',
    'contexts:',
    '- context:',
    '    cluster: default',
    '    user: default',
    '  name: default',
    'current-context: default',
    'kind: Config(?:',
    'preferences: \\{\\})?',
    'users:',
    '- name: default',
    '  user:',
    `    client-certificate-data: ${B64}`,
    `    client-key-data: ${B64}`,
    '?$',
  ].join('\n'),
)

/** Parses k3s.yaml. Returns null unless it has exactly the format that k3s writes. */
export const parseAdminKubeconfig = (text: string): KubeconfigCredentials | null => {
  const [, ca, , cert, key] = K3S_YAML_PATTERN.exec(text) ?? []
  return ca === undefined || cert === undefined || key === undefined ? null : { ca, cert, key }
}

/** The Kubernetes objects of a personal kubeconfig have this label, with the kubeconfig's ID as its value. */
export const KUBECONFIG_LABEL = 'drover/kubeconfig'
export const EXPIRES_ANNOTATION = 'drover/expires'

const RBAC = 'rbac.authorization.k8s.io'
export const BINDINGS_PATH = `/apis/${RBAC}/v1/clusterrolebindings`
export const REQUESTS_PATH = '/apis/certificates.k8s.io/v1/certificatesigningrequests'
const NODE_READER = 'drover-node-reader'

/** An object to create in the collection at `path`. `fields` is its content apart from type and metadata. */
export type WantedObject = {
  readonly path: `/${string}`
  readonly name: string
  readonly header: object
  readonly fields: object
}

type Issue = StepParams<'kubeconfig.issue'> & { readonly id: string; readonly encodedCsr: string }

const metadataOf = (name: string, { id, expiresAt }: Issue): object => ({
  name,
  labels: { [KUBECONFIG_LABEL]: id },
  annotations: { [EXPIRES_ANNOTATION]: new Date(expiresAt).toISOString() },
})

export const signingRequestOf = (issue: Issue): WantedObject => {
  const name = `drover-${issue.id}`
  return {
    path: REQUESTS_PATH,
    name,
    header: {
      apiVersion: 'certificates.k8s.io/v1',
      kind: 'CertificateSigningRequest',
      metadata: metadataOf(name, issue),
    },
    fields: {
      spec: {
        request: issue.encodedCsr,
        signerName: 'kubernetes.io/kube-apiserver-client',
        expirationSeconds: issue.minutes * 60,
        usages: ['digital signature', 'client auth'],
      },
    },
  }
}

const bindingOf = (name: string, role: string, issue: Issue): WantedObject => ({
  path: BINDINGS_PATH,
  name,
  header: { apiVersion: `${RBAC}/v1`, kind: 'ClusterRoleBinding', metadata: metadataOf(name, issue) },
  fields: {
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role },
    subjects: [{ apiGroup: RBAC, kind: 'User', name: kubernetesUserOf(issue.user, issue.id) }],
  },
})

const NODE_READER_ROLE: WantedObject = {
  path: `/apis/${RBAC}/v1/clusterroles`,
  name: NODE_READER,
  header: { apiVersion: `${RBAC}/v1`, kind: 'ClusterRole', metadata: { name: NODE_READER } },
  fields: { rules: [{ apiGroups: [''], resources: ['nodes'], verbs: ['get', 'list', 'watch'] }] },
}

/** Kubernetes's `view` and `edit` roles can't list Nodes, so non-admin kubeconfigs get a second binding. */
export const rbacObjectsOf = (issue: Issue): readonly WantedObject[] => [
  bindingOf(`drover-${issue.id}`, CLUSTER_ROLES[issue.role], issue),
  ...(issue.role === 'admin'
    ? []
    : [NODE_READER_ROLE, bindingOf(`drover-${issue.id}-nodes`, NODE_READER, issue)]),
]

/** True if an object has the wanted values. It may have more fields, but its lists may not have more items. */
export const hasFields = (found: unknown, wanted: unknown): boolean => {
  if (typeof wanted !== 'object' || wanted === null) return found === wanted
  if (typeof found !== 'object' || found === null) return false
  if (Array.isArray(wanted) && (found as readonly unknown[]).length !== wanted.length) return false
  return Object.entries(wanted).every(([key, value]) => hasFields(Reflect.get(found, key), value))
}
