import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import type { K3sOptions } from '../config/options.ts'
import { buildK3sPaths } from '../paths.ts'
import { createFakeK3sContext } from '../context.ts'
import { readSettings } from '../settings.ts'
import { etcdArguments, ensureMemberName, writeEtcdConfig } from './config.ts'

const optionsOf = (given: readonly string[]): K3sOptions => ({
  one: () => given.at(-1),
  all: (name) => (name === 'etcd-arg' ? given : []),
  on: () => false,
  shown: [],
})

it('numbers and booleans in etcd-arg options are converted to typed etcd config values', () => {
  expect(etcdArguments(optionsOf(['heartbeat-interval=100', '--pre-vote=true', 'log-level=warn']))).toEqual({
    'heartbeat-interval': 100,
    'pre-vote': true,
    'log-level': 'warn',
  })
})

it('the etcd config has a stable member name, and etcd-arg options override its defaults', () => {
  const root = mkdtempSync(join(tmpdir(), 'etcd-config-'))
  onTestFinished(() => rmSync(root, { recursive: true, force: true }))
  const paths = buildK3sPaths(root, '/var/lib/rancher/k3s')
  const context = createFakeK3sContext({
    version: 'v1',
    node: 'p1',
    paths,
    settings: readSettings(paths.settings),
    log: () => undefined,
    onStop: () => undefined,
    stopping: new AbortController().signal,
  })
  const name = ensureMemberName(context)
  expect(name).toMatch(/^p1-[0-9a-f]{8}$/)
  expect(ensureMemberName(context)).toBe(name)
  const file = writeEtcdConfig(
    { context, options: optionsOf(['election-timeout=1000']), name, ip: '10.0.0.1' },
    { cluster: [`${name}=https://10.0.0.1:2380`], state: 'new' },
  )
  const written = readFileSync(file, 'utf8')
  // etcd must leave port 2382 free, because the fake k3s listens on it.
  expect(written).not.toContain(':2382')
  expect(parse(written)).toMatchObject({
    name,
    'election-timeout': 1000,
    'heartbeat-interval': 500,
    'initial-cluster-state': 'new',
    'listen-metrics-urls': 'http://127.0.0.1:2381',
  })
})
