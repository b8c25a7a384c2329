import { expect, it } from 'vitest'
import { findHiddenOutages, noObservations } from './promises.ts'

const period = (from, to) => ({ from: from * 1000, to: to * 1000 })
const every = (seconds) => Array.from({ length: 600 / seconds }, (_, at) => at * seconds * 1000)
const withOutageUntil = (second) => ({
  ...noObservations(),
  heartbeats: every(30),
  orders: every(1).map((at) => ({ at, isAcknowledged: at < 60_000 || at >= second * 1000 })),
})
const NO_ALERT = 'the outage from 00:01:00 to 00:06:00 had no alert'

it('an outage of two minutes needs no alert', () => {
  expect(findHiddenOutages(withOutageUntil(180))).toEqual([])
})

it.each([
  ['no alert', {}, [NO_ALERT]],
  ['an alert', { alerts: [period(150, Infinity)] }, []],
  ['an alert that is resolved at its start', { alerts: [period(0, 70)] }, [NO_ALERT]],
  ['an old alert that is still open', { alerts: [period(-100, Infinity)] }, [NO_ALERT]],
  [
    'an order that succeeds now and then',
    {
      orders: every(1).map((at) => ({ at, isAcknowledged: at < 60_000 || at >= 360_000 || at % 7000 === 0 })),
    },
    [NO_ALERT],
  ],
  ['an alert after its end', { alerts: [period(370, 400)] }, [NO_ALERT]],
  ['a silent heartbeat', { heartbeats: [30_000, 300_000] }, []],
  ['a shutdown', { plannedStops: [period(50, 300)] }, []],
  ['a shutdown that has long ended', { plannedStops: [period(50, 100)] }, [NO_ALERT]],
  [
    'an alert and a healthy status',
    { alerts: [period(150, 400)], healthyAt: [70_000, 240_000] },
    ['the status said healthy at 00:04:00, in the outage from 00:01:00 to 00:06:00'],
  ],
])('an outage of five minutes with %s', (_, seen, expected) => {
  expect(findHiddenOutages({ ...withOutageUntil(360), ...seen })).toEqual(expected)
})
