import { expect, it } from 'vitest'
import { findHeldSettings, type Witness } from './applied-changes.ts'

const SETTINGS = { firewall: 'new' }

const boxes = (count: number, silence: Witness['silence']): Witness[] =>
  Array.from({ length: count }, (_, at) => ({
    cluster: `${silence ?? 'online'}-${String(at)}`,
    changes: [{ revision: 2, settings: SETTINGS, baseline: [] }],
    faults: [],
    undecided: [],
    silence,
  }))

it.each([
  { silent: 1, online: 0, isProven: false, isHeld: true },
  { silent: 1, online: 1, isProven: false, isHeld: false },
  { silent: 2, online: 1, isProven: false, isHeld: true },
  { silent: 2, online: 18, isProven: false, isHeld: false },
  { silent: 2, online: 0, isProven: true, isHeld: false },
  { silent: 3, online: 1, isProven: true, isHeld: true },
])('$silent silent and $online online boxes hold a setting (proven: $isProven): $isHeld', (one) => {
  const witnesses = [...boxes(one.silent, 'lasting'), ...boxes(one.online, null)]
  const held = findHeldSettings(witnesses, one.isProven ? SETTINGS : {})
  expect(held.map(({ broken }) => broken.length)).toEqual(one.isHeld ? [one.silent] : [])
})

it("a box that may be reconnecting holds its setting, but isn't blamed", () => {
  expect(findHeldSettings(boxes(1, 'brief'), {})).toEqual([{ path: 'firewall', digest: 'new', broken: [] }])
})

it('silence holds only the settings of the last change', () => {
  const earlier = { revision: 1, settings: { drills: 'off' }, baseline: [] }
  const witnesses = boxes(1, 'lasting').map((box) => ({ ...box, changes: [earlier, ...box.changes] }))
  expect(findHeldSettings(witnesses, {}).map(({ path }) => path)).toEqual(['firewall'])
})
