import { expect, it } from 'vitest'
import type { ClusterSpec } from '../resources/cluster-spec.ts'
import { editSpecText } from './edit-spec-text.ts'
import { parseSpec } from './parse/parse-spec.ts'
import { moveHostSettings, replaceHostInSpec, withoutServer } from './replace-host-in-spec.ts'

const HEAD = '# Our cluster\ncluster:   home\nk3s: v1.36.2+k3s1   # on Saturdays\n'

const specOf = (text: string): ClusterSpec => {
  const { spec, faults } = parseSpec(text)
  if (spec === null) throw new Error(`${JSON.stringify(faults)}\n${text}`)
  return spec
}

const edited = (text: string, change: (spec: ClusterSpec) => ClusterSpec): string => {
  const after = change(specOf(text))
  const result = editSpecText(text, specOf(text), after)
  expect(specOf(result)).toEqual(after)
  return result
}

it.each([
  'servers: { names: [a,  @, c] }  # rack 1\n',
  'servers:\n    count: 3\n    names:\n    - a\n    # the old one\n    - "@"   # rack 2\n    - c\n# the end\n',
  'servers: [a, @, c]\n',
  'servers: @\n',
  'servers: a\r\nagents:\r\n  names: [@] # small\r\n',
  'servers: [a, @, c]\nnodes:\n  @: # the big one\n    labels: { disk: ssd } # fast\n',
])('a replacement changes only the name in %j', (body) => {
  const replace = (spec: ClusterSpec) => moveHostSettings(replaceHostInSpec(spec, 'b', 'd'), 'b', 'd')
  expect(edited(HEAD + body.replaceAll('@', 'b'), replace)).toBe(HEAD + body.replaceAll('@', 'd'))
})

it.each([
  ['agents: [b, c]\n', 'agents: [c]\n'],
  ['agents: { names: [c, b] } # two\n', 'agents: { names: [c] } # two\n'],
  ['agents:\n  names:\n    - b # old\n    - c # new\n', 'agents:\n  names:\n    - c # new\n'],
  ['agents:\n  names: [b]\n# Backups\nsnapshots: false\n', '# Backups\nsnapshots: false\n'],
  ['agents: { names: [b], select: { role: w } }\n', 'agents: { select: { role: w } }\n'],
])('removing an agent from %j leaves %j', (before, after) => {
  const remove = (spec: ClusterSpec) => replaceHostInSpec(spec, 'b', undefined)
  expect(edited(`${HEAD}servers: a\n${before}`, remove)).toBe(`${HEAD}servers: a\n${after}`)
})

it.each([
  [
    'servers:\n  names: [a, b, c] # rack 1\n',
    'servers:\n  names: [a, c] # rack 1\n  accept: {even: b was lost}\n',
  ],
  ['servers: { count: 3 }', 'servers: { count: 2, accept: {even: b was lost} }\n'],
  ['servers:\n- a\n- b\n- c\n', 'servers:\n {names: [a, c], accept: {even: b was lost}}\n'],
  [
    'servers: { names: [a, b], accept: { even: for now } }\n',
    'servers: { names: [a], accept: { even: for now } }\ndatastore: etcd\n',
  ],
])('going on without a server of %j adds only what that needs', (before, after) => {
  expect(edited(HEAD + before, (spec) => withoutServer(spec, 'b'))).toBe(HEAD + after)
})

it("a section that the planner chose stays out of the text, and a shorthand's value changes in place", () => {
  const text = `${HEAD}servers: a\nvip: 10.0.0.9 # free\n`
  const on = (lan: string) => specOf(`${text.replace('10.0.0', lan)}firewall: { admins: [${lan}.0/24] }\n`)
  expect(editSpecText(text, on('10.0.0'), on('10.7.0'))).toBe(text.replace('10.0.0', '10.7.0'))
})
