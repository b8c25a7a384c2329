import type { ExistingK3s } from '@drover/protocol'
import { parse } from 'yaml'
import { hostNamed } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'

const flagsOf = (words: readonly string[]): ExistingK3s['flags'] =>
  Object.fromEntries(
    words.map((word) => {
      const [flag = '', value = 'true'] = word.split('=')
      return [flag, value.split(',')]
    }),
  )

/**
 * Gives a host an unmanaged k3s with the given role and flags. All such hosts belong to the same cluster. A
 * YAML body replaces fields of its report.
 */
export const addUnmanagedK3sCommand: ScenarioCommand = {
  name: 'existing',
  example: 'existing one server disable=traefik',
  run: (harness, { words: [name = '', role, ...flags], body }) => {
    const host = hostNamed(harness, name)
    const others = [...harness.hosts.values()].filter(({ measured }) => measured.existing !== undefined)
    const isServer = role === 'server'
    const hasEtcd = flags.some((flag) => flag === 'cluster-init' || flag.startsWith('server='))
    const existing: ExistingK3s = {
      role: isServer ? 'server' : 'agent',
      version: 'v1.36.2+k3s1',
      sha256: 'a'.repeat(64),
      ca: 'c'.repeat(64),
      node: name,
      ip: host.measured.addresses[0]?.ip ?? '',
      flags: flagsOf(flags),
      managers: [],
      files: [],
      ...(isServer
        ? { datastore: hasEtcd ? 'etcd' : 'sqlite', nodes: [...others.map((one) => one.name), name] }
        : {}),
      ...(parse(body) as Partial<ExistingK3s> | null),
    }
    host.measured = { ...host.measured, existing, foreignK3s: ['/usr/local/bin/k3s'] }
    host.facts = { ...host.facts, node: 'ready' }
    return ''
  },
}
