import { formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { membersOf } from '../cluster-state/members.ts'
import { checkVersionChange } from './check-version-change.ts'

const ONE = hostIdOf('one')
const { input: built } = buildPlannerInput({ hosts: [buildHost({ name: 'one' })] })

/** Returns the findings for changing from one release to another on a datastore. */
const findingsFor = (
  have: string,
  want: string,
  datastore: 'sqlite' | 'etcd' = 'etcd',
): readonly string[] => {
  const running = convergedPlannerInput({ ...built, spec: buildSpec({ datastore, k3s: { version: want } }) })
  const input = withFacts(running, { [ONE]: { binary: { version: have, sha256: 'a'.repeat(64) } } })
  return membersOf(input).flatMap((member) =>
    checkVersionChange(input, member).map(({ said: message }) => formatMessage(message)),
  )
}

it.each([
  ['v1.33.5+k3s1', 'v1.34.1+k3s1', 'v1.33.7+k3s3'],
  ['v1.33.7+k3s2', 'v1.34.1+k3s1', 'v1.33.7+k3s3'],
  ['v1.32.9+k3s1', 'v1.33.11+k3s1', 'v1.33.7+k3s3'],
])('requires an etcd upgrade from %s to %s to go through %s', (have, want, first) => {
  expect(findingsFor(have, want)).toEqual([
    `etcd in k3s ${want} can bring back members that were removed under ${have}, and the cluster would lose its quorum; ${first} cleans them up first`,
  ])
})

it.each([
  ['v1.33.5+k3s1', 'v1.33.7+k3s3'],
  ['v1.33.7+k3s3', 'v1.34.1+k3s1'],
  ['v1.32.9+k3s1', 'v1.33.10+k3s1'],
  ['v1.32.11+k3s3', 'v1.33.11+k3s1'],
  ['v1.34.1+k3s1', 'v1.35.0+k3s1'],
])('allows a direct upgrade from %s to %s', (have, want) => expect(findingsFor(have, want)).toEqual([]))

it('a k3s upgrade on SQLite needs no intermediate version', () => {
  expect(findingsFor('v1.33.5+k3s1', 'v1.34.1+k3s1', 'sqlite')).toEqual([])
})

it("allows a downgrade within a minor version, unless etcd can't be downgraded", () => {
  expect(findingsFor('v1.34.3+k3s1', 'v1.34.1+k3s1')).toEqual([
    'k3s on one is rolled back from v1.34.3+k3s1 to v1.34.1+k3s1',
  ])
  expect(findingsFor('v1.33.10+k3s1', 'v1.33.7+k3s3')).toEqual([expect.stringContaining('is rolled back')])
  const refused = "k3s can't be downgraded from v1.33.11+k3s1 to v1.33.10+k3s1"
  expect(findingsFor('v1.33.11+k3s1', 'v1.33.10+k3s1')).toEqual([refused])
  expect(findingsFor('v1.33.11+k3s1', 'v1.33.10+k3s1', 'sqlite')).not.toEqual([refused])
})

it('an upgrade to the etcd 3.7 of k3s v1.37 needs the etcd of v1.36.2 first', () => {
  expect(findingsFor('v1.36.1+k3s1', 'v1.37.4+k3s1')).toEqual([
    "k3s v1.37.4+k3s1 has etcd 3.7, which needs etcd 3.6.11 or later on all servers first: v1.36.2+k3s1 has that, and v1.36.1+k3s1 doesn't",
  ])
  expect(findingsFor('v1.36.2+k3s1', 'v1.37.4+k3s1')).toEqual([])
  expect(findingsFor('v1.36.1+k3s1', 'v1.37.4+k3s1', 'sqlite')).toEqual([])
})

it("an etcd server can't enter v1.37 at a release whose etcd panics on entries of etcd 3.5", () => {
  for (const want of ['v1.37.0+k3s1', 'v1.37.3+k3s2'])
    expect(findingsFor('v1.36.8+k3s1', want)).toEqual([expect.stringMatching(/crash.*v1\.37\.4\+k3s1/)])
  expect(findingsFor('v1.36.8+k3s1', 'v1.37.3+k3s1', 'sqlite')).toEqual([])
  expect(findingsFor('v1.37.1+k3s1', 'v1.37.3+k3s1')).toEqual([])
})
