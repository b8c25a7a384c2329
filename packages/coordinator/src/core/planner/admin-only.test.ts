import type { Plan } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { withAdminOnlyChanges } from './admin-only.ts'

const planOf = (spec: object, revision: number): Plan =>
  ({ spec: buildSpec(spec), resolved: { secrets: { a: revision } }, findings: [] }) as unknown as Plan

const adminOnly = (approved: object | undefined, next: object, revision = 1): string | undefined =>
  withAdminOnlyChanges(planOf(next, revision), approved && planOf(approved, 1)).adminOnly

const api = (...args: string[]) => ({ serverOptions: { 'kube-apiserver-arg': args } })
const dumps = (dump: string) => ({ volumeBackups: { claims: [{ mode: 'dump', dump, restore: 'cat' }] } })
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
  ['a new OS package', { packages: ['jq'] }, { packages: ['jq', 'nfs-common'] }, 'packages'],
  ['fewer OS packages', { packages: ['jq', 'nfs-common'] }, { packages: ['jq'] }, undefined],
  ['volume backups', {}, { volumeBackups: {} }, undefined],
  ['a new dump command', dumps('a'), dumps('b'), 'the commands in volumeBackups'],
  ['a new volume folder', {}, { volumeBackups: { folders: ['/mnt'] } }, 'volumeBackups.folders'],
  ['an approved dump command', dumps('a'), dumps('a'), undefined],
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
  ['removed files', { files }, {}, 'files'],
  ['a data folder', {}, { agentOptions: { 'data-dir': '/srv/k3s' } }, 'data-dir'],
  [
    'a secret in a harmless option',
    {},
    { options: { 'etcd-snapshot-schedule-cron': '${secret:a}' } },
    'etcd-snapshot-schedule-cron',
  ],
  [
    "an argument that replaces k3s's value instead of adding to it",
    api('authorization-mode+=Webhook'),
    api('authorization-mode=Webhook'),
    'kube-apiserver-arg:authorization-mode',
  ],
  [
    'registries that move to another file',
    { registries: {} },
    { registries: {}, options: { 'private-registry': '/etc/rancher/k3s/audit.yaml' } },
    'registries',
  ],
  ['unchanged files', { files }, { files, options: { debug: true } }, undefined],
])('%s needs an admin only for what is named', (...[, approved, next, named]) => {
  expect(adminOnly(approved, next)).toBe(named)
})

it.each([
  [{ files: [{ ...files[0], content: '${secret:a}' }] }, 'the secret a'],
  [{ addons: [{ name: 'traefik', values: { password: '${secret:a}' } }] }, undefined],
])('a new value of the secret in %j needs an admin only if hosts get it in a file', (spec, named) => {
  expect([adminOnly(spec, spec, 1), adminOnly(spec, spec, 2)]).toEqual([undefined, named])
})
