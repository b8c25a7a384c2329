/** Messages about named secrets. */
export const SECRET_MESSAGES = {
  'finding.secret-missing':
    "cluster {cluster} has no secret called {name}, which {users} needs; a secret of another cluster can't be used. Set it with: drover secret set {name} --cluster {cluster}",
  'finding.secret-changed': 'the secret {name} has a new value (revision {revision}), for {users}',
  'why.manifests.secrets': 'a secret has a new value: {secrets}',
  'finding.secrets-too-large':
    'the secrets {names} are too large together for one step on {host}: split their manifest into several add-ons, or write what is public, such as certificates, in the spec itself',
} as const
