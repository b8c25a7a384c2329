import type { Plan } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { withAdminOnlyChanges } from './admin-only-changes.ts'

const adminOnly = (approved: object | undefined, next: object): string | undefined =>
  withAdminOnlyChanges(
    { spec: buildSpec(next), findings: [] } as unknown as Plan,
    approved && buildSpec(approved),
  ).adminOnly

const api = (...args: string[]) => ({ serverOptions: { 'kube-apiserver-arg': args } })
const docker = { docker: true }
const files = [{ path: '/etc/rancher/k3s/audit.yaml', content: 'a: 1\n' }]

it.each([
  [
    'a new cluster with harmless options',
    undefined,
    { options: { disable: ['traefik'], debug: true } },
    undefined,
  ],
  ['an audit log in /var/log', {}, api('audit-log-path=/var/log/k3s-audit.log'), undefined],
  ['an audit log anywhere', {}, api('audit-log-path=/etc/profile'), 'kube-apiserver-arg:audit-log-path'],
  ['a new cluster with Docker', undefined, { options: docker }, 'docker'],
  ['an unknown option', {}, { options: { 'new-option': 1 } }, 'new-option'],
  ['an option for one host', {}, { nodes: { one: { options: docker } } }, 'docker'],
  ['a harmless neighbour', api('oidc-ca-file=/ca'), api('oidc-ca-file=/ca', 'v=2'), undefined],
  ['a removal', { options: docker }, {}, undefined],
  ['a move to more hosts', { serverOptions: docker }, { options: docker }, 'docker'],
  [
    'a removed override',
    { options: docker, nodes: { one: { options: { docker: false } } } },
    { options: docker },
    'docker',
  ],
  [
    'swapped arguments',
    api('anonymous-auth=true', 'anonymous-auth=false'),
    api('anonymous-auth=false', 'anonymous-auth=true'),
    'kube-apiserver-arg:anonymous-auth',
  ],
  ['new files and registries', {}, { files, registries: { mirrors: {} } }, 'files, registries'],
  ['unchanged files', { files }, { files, options: { debug: true } }, undefined],
])('%s needs an admin only for what is named', (...[, approved, next, named]) => {
  expect(adminOnly(approved, next)).toBe(named)
})
