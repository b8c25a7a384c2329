import { expect, it } from 'vitest'
import { COORDINATOR_MACHINE as OWN, type ExposureInput, siteLoss, worstMachineLoss } from './exposure.ts'

const copy = (machine: string | null, at: number, opensWithoutCoordinator = true) => ({
  machine,
  at,
  opensWithoutCoordinator,
})
const up = (...machines: string[]) => machines.map((machine) => ({ machine, isUp: true }))
const BOTH_ON_ONE = {
  servers: up(OWN),
  stored: [copy(OWN, 9), copy('b', 5)],
  coordinatorBackups: [copy('b', 1)],
}

it.each<[string, Partial<ExposureInput>, object]>([
  ['the coordinator is the only server', {}, { machine: OWN, restoresTo: 5, byHand: false }],
  ['there is one machine', { stored: [copy(OWN, 9)] }, { machine: OWN, loses: 'everything' }],
  ['the server is elsewhere', { servers: up('a') }, { machine: 'a', restoresTo: 9 }],
  ['three servers run', { servers: up(OWN, 'a', 'b'), stored: [] }, { machine: null, loses: 'nothing' }],
  [
    'one of three servers is down',
    { servers: [...up('a', OWN), { machine: 'c', isUp: false }], stored: [copy(OWN, 9), copy('a', 7)] },
    { machine: OWN, restoresTo: 7 },
  ],
  [
    "the coordinator's backups are only on its disk",
    { coordinatorBackups: [copy(OWN, 1)] },
    { restoresTo: 5, byHand: true },
  ],
  [
    "only the coordinator's backup opens with the key",
    { stored: [copy('b', 5, false)] },
    { restoresTo: 5, lacksKey: false },
  ],
  [
    'no recovery key opens anything',
    { stored: [copy('b', 5, false)], coordinatorBackups: [copy('b', 1, false)] },
    { loses: 'everything', lacksKey: true },
  ],
])('the worst loss of one machine when %s', (_title, change, expected) => {
  const { machine, loss } = worstMachineLoss({ ...BOTH_ON_ONE, ...change })
  expect({ machine, ...loss }).toMatchObject(expected)
})

it('only targets survive the loss of the site', () => {
  expect([
    siteLoss(BOTH_ON_ONE),
    siteLoss({ ...BOTH_ON_ONE, stored: [copy('b', 5), copy(null, 3)] }),
  ]).toMatchObject([{ loses: 'everything' }, { restoresTo: 3, byHand: true }])
})
