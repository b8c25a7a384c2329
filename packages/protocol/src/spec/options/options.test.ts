import { ConfigValueSchema } from '../../k3s/config.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import type { K3sOption } from './option.ts'
import { findOption, k3sOptionsFor, optionTable } from './options.ts'

const VERSION = 'v1.36.2+k3s1'
const table = optionTable(VERSION)

describe('the k3s option table', () => {
  it('only string and list options have `choices`, and only list options have a `component`', () => {
    const options = Object.values(table)
    const typesOf = (has: (option: K3sOption) => boolean): ReadonlySet<string> =>
      new Set(options.filter(has).map(({ type }) => type))
    expect(typesOf(({ choices }) => choices !== undefined)).toEqual(new Set(['list', 'string']))
    expect(typesOf(({ component }) => component !== undefined)).toEqual(new Set(['list']))
    for (const choice of options.flatMap(({ choices = [] }) => choices))
      expect(ConfigValueSchema.safeParse(choice).success).toBe(true)
  })

  it('JavaScript prototype names such as "constructor" aren\'t treated as k3s options', () => {
    expect(findOption('constructor', VERSION)).toBeUndefined()
    expect(findOption('toString', VERSION)).toBeUndefined()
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
      'write-kubeconfig-mode': '0600',
      v: 2,
    })
    expect(k3sOptionsFor(spec, 'agent')).toEqual({ debug: true, 'kubelet-arg': ['max-pods=99'] })
  })

  it('gives system-default-registry only to servers, from which agents inherit it', () => {
    const one = buildSpec({ options: { 'system-default-registry': 'registry.example.org' } })
    expect(k3sOptionsFor(one, 'server')).toEqual({ 'system-default-registry': 'registry.example.org' })
    expect(k3sOptionsFor(one, 'agent')).toEqual({})
  })

  it("lets a host's options replace its role's, or add to a list with key+", () => {
    const nodes = {
      one: { options: { 'kubelet-arg+': 'v=2', debug: true } },
      two: { options: { 'kubelet-arg': ['v=3'], disable: 'coredns' } },
    }
    const own = { ...spec, nodes }
    expect(k3sOptionsFor(own, 'server', 'one')).toMatchObject({
      'kubelet-arg': ['max-pods=50', 'v=2'],
      debug: true,
    })
    expect(k3sOptionsFor(own, 'agent', 'two')).toEqual({ debug: true, 'kubelet-arg': ['v=3'] })
    expect(k3sOptionsFor(own, 'server', 'three')).toEqual(k3sOptionsFor(spec, 'server'))
  })

  it("gives agents an unknown option only if it is meant for them, because they wouldn't start", () => {
    const unknown = buildSpec({ options: { 'for-all': 1 }, agentOptions: { 'for-agents': 2 } })
    expect(k3sOptionsFor(unknown, 'server')).toEqual({ 'for-all': 1 })
    expect(k3sOptionsFor(unknown, 'agent')).toEqual({ 'for-agents': 2 })
  })

  it.each([
    [{ 'etcd-s3': true }, false],
    [{ 'etcd-snapshot-retention': 9 }, false],
    [{ 'etcd-s3': true, 'etcd-disable-snapshots': true }, true],
    [{ 'etcd-s3-bucket': 'unused' }, undefined],
  ])("turns k3s's own snapshots on if the spec configures them: %j", (options, isDisabled) => {
    expect(k3sOptionsFor(buildSpec({ options }), 'server')['etcd-disable-snapshots']).toBe(isDisabled)
  })
})

it("merges a role's options once for all hosts that have none of their own", () => {
  const spec = buildSpec({ options: { debug: true }, nodes: { big: { options: { debug: false } } } })
  expect(k3sOptionsFor(spec, 'agent', 'one')).toBe(k3sOptionsFor(spec, 'agent', 'two'))
  expect(k3sOptionsFor(spec, 'agent', 'big')).toEqual({ debug: false })
  expect(k3sOptionsFor(spec, 'agent')).toEqual({ debug: true })
})
