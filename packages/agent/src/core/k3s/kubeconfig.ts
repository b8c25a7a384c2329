import type { KubeconfigCredentials } from '@drover/protocol/kubeconfig'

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
