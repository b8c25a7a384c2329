import { expect, it } from 'vitest'
import { findUnmanagedK3sFiles, K3S_INSTALL_INDICATORS } from './conflicts.ts'

it.each<{ host: string; present: readonly string[]; marked?: true; found: readonly string[] }>([
  { host: 'a bare host', present: [], found: [] },
  { host: 'a k3s of its own installer', present: K3S_INSTALL_INDICATORS, found: K3S_INSTALL_INDICATORS },
  {
    host: 'what an uninstall left',
    present: ['/var/lib/rancher/k3s/server/db/state.db'],
    found: ['/var/lib/rancher/k3s/server/db/state.db'],
  },
  {
    host: 'a disk for the datastore, mounted beforehand',
    present: ['/var/lib/rancher/k3s/server/db'],
    found: [],
  },
  {
    host: 'images for an air gap and a node password',
    present: ['/var/lib/rancher/k3s/agent/images', '/etc/rancher/node/password'],
    found: [],
  },
  { host: 'a k3s that Drover installed', present: K3S_INSTALL_INDICATORS, marked: true, found: [] },
])(
  "only files of a k3s that Drover didn't install count as unmanaged: $host",
  ({ present, marked, found }) => {
    expect(findUnmanagedK3sFiles(new Set(present), marked ?? false)).toEqual(found)
  },
)
