/** Messages about personal kubeconfigs. */
export const KUBECONFIG_MESSAGES = {
  'step.kubeconfig.issue': 'issue a kubeconfig with the role {role} to {user}',
  'step.kubeconfig.revoke': 'remove the bindings of revoked and expired kubeconfigs',
  'why.kubeconfig.revoke': 'their access has ended',
} as const
