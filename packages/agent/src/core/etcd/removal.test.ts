import { expect, it } from 'vitest'
import { type EtcdPeer, judgeRemoval, parseEtcdPeers } from './removal.ts'

const member = (name: string, learner = false): EtcdPeer => ({ name, peer: `https://${name}:2380`, learner })
const OWN = member('one-00000001')
const TWO = member('two-00000002')
const THREE = member('three-00000003')
const FOUR = member('four-00000004')
const RESTORED = { ...TWO, name: 'two-0000000f' }

/** Each view is the member list of its first entry. */
it.each([
  ['removed', 'the only voter lists just a learner', [[TWO, member('four-00000004', true)]]],
  [
    'removed',
    'two of three voters agree',
    [
      [TWO, THREE, FOUR],
      [THREE, TWO, FOUR],
    ],
  ],
  ['removed', 'the name of another Node begins with its own', [[TWO, member('one-b-00000005', true)]]],
  ['unknown', 'nobody responds', []],
  ['unknown', 'one of two voters responds', [[TWO, THREE]]],
  ['unknown', 'one of the lists has no quorum', [[TWO], [THREE, TWO, FOUR, member('five-00000005')]]],
  ['unknown', 'the cluster was restored since', [[RESTORED]]],
  [
    'listed',
    'one of the voters lists it',
    [
      [TWO, THREE],
      [THREE, TWO, OWN],
    ],
  ],
  ['listed', 'its Node is listed with another suffix', [[TWO, member('one-0000000e', true)]]],
  ['listed', 'a learner has no name yet', [[TWO, member('', true)]]],
])('a member counts as %s if %s', (verdict, _name, views) => {
  const lists = new Map(views.map((view) => [view[0]?.peer ?? '', view]))
  expect(judgeRemoval({ own: OWN.name, known: [TWO.name], lists })).toBe(verdict)
})

it("a peer's member list is parsed with the fields that etcd leaves out, and other text is refused", () => {
  const text = `[{"id":11757004636526054976,"peerURLs":["${TWO.peer}"],"name":"${TWO.name}"},{"id":2,"peerURLs":[],"isLearner":true}]`
  expect(parseEtcdPeers(text)).toEqual([TWO, { name: '', peer: '', learner: true }])
  expect(parseEtcdPeers('404 page not found')).toBeNull()
})
