import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const OLD = 'v1.36.1+k3s1'
const HAVE = 'v1.36.2+k3s1'
const NEW = 'v1.36.4+k3s1'
const K3S = {
  cluster: 'home',
  program: 'k3s',
  version: HAVE,
  hosts: ['node-1', 'node-2'],
  wanted: HAVE,
  newest: NEW,
}
const answers = {
  'GET /api/v1/versions': [
    K3S,
    { ...K3S, version: OLD, hosts: ['node-3'] },
    { ...K3S, program: 'drover-agent', version: '0.1.0', wanted: '0.2.0', newest: null },
    { ...K3S, cluster: 'other', newest: HAVE },
    { ...K3S, cluster: 'third', newest: null },
    {
      ...K3S,
      cluster: null,
      program: 'coordinator',
      version: '0.2.0',
      hosts: [],
      wanted: null,
      newest: null,
    },
  ],
}
const output = async (...words: readonly string[]): Promise<string> =>
  (await runCliCommand(['get', 'versions', ...words], { answers })).said.out

it('`drover get versions` lists the versions by host, with mismatches and newer releases', async () => {
  expect(await output()).toMatchInlineSnapshot(`
    "CLUSTER  PROGRAM       VERSION       HOSTS              NOTE
    home     k3s           v1.36.2+k3s1  2: node-1, node-2  newer release: v1.36.4+k3s1 (set k3s.version in the spec and apply it)
    home     k3s           v1.36.1+k3s1  1: node-3          the spec has v1.36.2+k3s1
    home     Drover agent  0.1.0         2: node-1, node-2  the coordinator has 0.2.0 (to upgrade: drover upgrade agents)
    other    k3s           v1.36.2+k3s1  2: node-1, node-2  newest of its minor version
    third    k3s           v1.36.2+k3s1  2: node-1, node-2  newer release: not known
    -        coordinator   0.2.0         -                  -
    "
  `)
  expect(await output('home', '-o', 'name')).toBe(
    'home/k3s/v1.36.2+k3s1\nhome/k3s/v1.36.1+k3s1\nhome/drover-agent/0.1.0\n',
  )
})
