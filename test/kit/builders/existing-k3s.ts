import type { ExistingK3s } from '@drover/protocol'

/** The report of an unmanaged k3s server named `one` that uses SQLite. */
export const unmanagedK3sServer: ExistingK3s = {
  role: 'server',
  version: 'v1.36.2+k3s1',
  sha256: 'a'.repeat(64),
  datastore: 'sqlite',
  ca: 'c'.repeat(64),
  node: 'one',
  ip: '10.0.0.11',
  flags: {},
  nodes: ['one', 'two'],
  managers: [],
  files: [],
}

/** The report of an unmanaged k3s agent named `two` that has joined the server above. */
export const unmanagedK3sAgent: ExistingK3s = {
  role: 'agent',
  version: 'v1.36.2+k3s1',
  sha256: 'a'.repeat(64),
  ca: 'c'.repeat(64),
  node: 'two',
  ip: '10.0.0.12',
  flags: { server: ['https://10.0.0.11:6443'] },
  managers: [],
  files: [],
}
