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

/** The base64-encoded CA, client certificate and client key of an admin kubeconfig. */
export type AdminKubeconfig = { readonly ca: string; readonly cert: string; readonly key: string }

/** Parses k3s.yaml. Returns null unless it has exactly the format that k3s writes. */
export const parseAdminKubeconfig = (text: string): AdminKubeconfig | null => {
  const [, ca, , cert, key] = K3S_YAML_PATTERN.exec(text) ?? []
  return ca === undefined || cert === undefined || key === undefined ? null : { ca, cert, key }
}

/** Renders a kubeconfig for users, with the given server URL and one name for the cluster, context and user. */
export const renderKubeconfig = (
  admin: AdminKubeconfig,
  server: string,
  name: string,
): string => `apiVersion: v1
kind: Config
clusters:
- name: ${name}
  cluster:
    certificate-authority-data: ${admin.ca}
    server: ${server}
users:
- name: ${name}
  user:
    client-certificate-data: ${admin.cert}
    client-key-data: ${admin.key}
contexts:
- name: ${name}
  context:
    cluster: ${name}
    user: ${name}
current-context: ${name}
`
