/** Messages about named secrets. */
export const SECRET_MESSAGES = {
  'finding.secret-missing':
    "cluster {cluster} has no secret called {name}, which the spec uses in {users}; a secret of another cluster can't be used",
  'finding.secret-changed': 'the secret {name} has a new value (revision {revision}), for {users}',
  'finding.secrets-too-large': 'the secrets {names} are too large together for one step on {host}',
} as const

export const SECRET_FIXES = {
  'finding.secret-missing': 'store it with: drover secret set {name} --cluster {cluster}',
  'finding.secret-changed': 'pods that read a secret only when they start need a restart afterwards',
  'finding.secrets-too-large':
    'split their manifest into several add-ons, or move what is public, such as certificates, from the secrets into the spec',
} as const
