import { ConfigValueSchema } from '../../k3s/config.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import type { K3sOption } from './option.ts'
import { findOption, k3sOptionsFor, optionTable } from './options.ts'
import { MANAGED_OPTIONS, managedOptionAdvice, forbiddenOptionReason } from './managed-options.ts'

const VERSION = 'v1.36.2+k3s1'
const table = optionTable(VERSION)

describe('the k3s option table', () => {
  it('the table of allowed k3s options has no option that Drover sets itself', () => {
    expect(Object.keys(table).filter((name) => forbiddenOptionReason(name) !== undefined)).toEqual([])
  })

  it('only string and list options have `choices`, and only list options have `args`', () => {
    const options = Object.values(table)
    const typesOf = (has: (option: K3sOption) => boolean): ReadonlySet<string> =>
      new Set(options.filter(has).map(({ type }) => type))
    expect(typesOf(({ choices }) => choices !== undefined)).toEqual(new Set(['list', 'string']))
    expect(typesOf(({ args }) => args !== undefined)).toEqual(new Set(['list']))
    for (const choice of options.flatMap(({ choices = [] }) => choices))
      expect(ConfigValueSchema.safeParse(choice).success).toBe(true)
  })

  it('JavaScript prototype names such as "constructor" aren\'t treated as k3s options', () => {
    expect(findOption('constructor', VERSION)).toBeUndefined()
    expect(forbiddenOptionReason('constructor')).toBeUndefined()
    expect(findOption('toString', VERSION)).toBeUndefined()
  })

  it('each k3s option that Drover sets itself comes with advice on what to use instead', () => {
    for (const advice of Object.values(MANAGED_OPTIONS)) expect(advice.length).toBeGreaterThan(10)
    expect(managedOptionAdvice('etcd-snapshot-dir')).toBe('use snapshots in the spec')
    expect(managedOptionAdvice('etcd-arg')).toMatch(/timing/)
  })
})

describe('k3sOptionsFor', () => {
  const spec = buildSpec({
    options: {
      disable: 'traefik',
      debug: true,
      'kubelet-arg': ['max-pods=50'],
      'write-kubeconfig-mode': 600,
    },
    serverOptions: { debug: false, v: 2 },
    agentOptions: { 'kubelet-arg': 'max-pods=99' },
  })

  it("merges the common options that a role accepts with the role's own", () => {
    expect(k3sOptionsFor(spec, 'server')).toEqual({
      disable: ['traefik'],
      debug: false,
      'kubelet-arg': ['max-pods=50'],
      'write-kubeconfig-mode': '600',
      v: 2,
    })
    expect(k3sOptionsFor(spec, 'agent')).toEqual({ debug: true, 'kubelet-arg': ['max-pods=99'] })
  })

  it('gives system-default-registry only to servers, from which agents inherit it', () => {
    const one = buildSpec({ options: { 'system-default-registry': 'registry.example.org' } })
    expect(k3sOptionsFor(one, 'server')).toEqual({ 'system-default-registry': 'registry.example.org' })
    expect(k3sOptionsFor(one, 'agent')).toEqual({})
  })
})
