import { expect, it } from 'vitest'
import { parseKubectlArgs } from './arguments.ts'
import { formatAge, jsonPath, nodeTable, printJson, formatTable } from './print.ts'

it('parseKubectlArgs separates positional arguments, flags and switches', () => {
  const { words, flags } = parseKubectlArgs([
    'get',
    'nodes',
    '-A',
    '-ojson',
    '-n',
    'a',
    '--selector=x=1',
    '--no-headers',
  ])
  expect(words).toEqual(['get', 'nodes'])
  expect(Object.fromEntries(flags)).toEqual({
    'all-namespaces': 'true',
    output: 'json',
    namespace: 'a',
    selector: 'x=1',
    'no-headers': 'true',
  })
  expect(() => parseKubectlArgs(['-Z'])).toThrow("unknown shorthand flag: 'Z'")
})

it.each([
  [5, '5s'],
  [119, '119s'],
  [310, '5m10s'],
  [3600, '60m'],
  [86_400, '24h'],
  [86_400 * 3, '3d'],
])('formatAge formats an age of %i s as %s', (seconds, text) => {
  const now = Date.parse('2026-11-21T00:00:00Z')
  expect(formatAge(new Date(now - seconds * 1000).toISOString(), now)).toBe(text)
})

it("kubectl's JSON output has sorted keys, and its jsonpath output joins multiple values", () => {
  expect(printJson({ b: 1, a: [{ d: 1, c: 2 }] })).toBe(
    '{\n    "a": [\n        {\n            "c": 2,\n            "d": 1\n        }\n    ],\n    "b": 1\n}\n',
  )
  expect(jsonPath('{.a[*].c} {.a[1].c}', { a: [{ c: 'x' }, { c: 2 }] })).toBe('x 2 2')
  const items = [
    { n: 'a', v: [{ x: {}, n: 'p' }, { n: 'q' }] },
    { n: 'b', v: [{ n: 'r' }] },
  ]
  expect(
    jsonPath(String.raw`{range .items[*]}{.n}{"\t"}{.v[?(@.x)].n}{.v[?(@.n=="r")].n}{"\n"}{end}`, { items }),
  ).toBe('a\tp\nb\tr\n')
})

it('the fake kubectl formats the Node table as the real one does', () => {
  const node = {
    metadata: {
      name: 'p1',
      creationTimestamp: new Date().toISOString(),
      labels: { 'node-role.kubernetes.io/control-plane': 'true' },
    },
    spec: { unschedulable: true },
    status: { conditions: [{ type: 'Ready', status: 'True' }], nodeInfo: { kubeletVersion: 'v1' } },
  }
  expect(formatTable(nodeTable([node], false))).toMatch(
    /^NAME +STATUS +ROLES +AGE +VERSION\np1 +Ready,SchedulingDisabled +control-plane +\d+s +v1\n$/,
  )
})
