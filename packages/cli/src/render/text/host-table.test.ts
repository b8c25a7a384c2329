import { describe, expect, it } from 'vitest'
import { renderHostTable } from './host-table.ts'

const HEAD = ['HOST', 'ROLE', 'ADDRESS', 'NODE', 'VERSION', 'SEEN']
const rowsOf = (count: number): readonly (readonly string[])[] =>
  Array.from({ length: count }, (_, at) => [
    `node-${String(at + 1)}`,
    at === 0 ? 'server' : 'agent',
    `10.0.0.${String(at + 11)}`,
    at === 5 ? 'notReady' : 'ready',
    'v1.36.2+k3s1',
    `${String(at % 3)} s ago`,
  ])
const tableOf = (count: number, columns = 0): readonly string[] =>
  renderHostTable(
    {
      head: HEAD,
      rows: rowsOf(count),
      hosts: count,
      identityColumns: [0, 2],
      isNeverGrouped: ([, role]) => role === 'server',
    },
    columns,
  )

describe('host table', () => {
  it('the host table has one row per host for twelve hosts', () => expect(tableOf(12)).toHaveLength(13))

  it('the host table groups similar hosts into one row when there are more than twelve', () => {
    expect(tableOf(40).map((line) => line.split(/ {2,}/))).toEqual([
      HEAD,
      ['node-1', 'server', '10.0.0.11', 'ready', 'v1.36.2+k3s1', '0 s ago'],
      [
        'node-2 to node-5, node-7 to node-40',
        'agent',
        '10.0.0.12 to 10.0.0.15, 10.0.0.17 to 10.0.0.50',
        'ready',
        'v1.36.2+k3s1',
        '0 to 2 s ago',
      ],
      ['node-6', 'agent', '10.0.0.16', 'notReady', 'v1.36.2+k3s1', '2 s ago'],
    ])
  })

  it('on a narrow terminal, a column with the same value for all hosts becomes a summary line', () => {
    const lines = tableOf(3, 45)
    expect(lines).toEqual([
      'HOST    ROLE    ADDRESS    NODE   SEEN',
      'node-1  server  10.0.0.11  ready  0 s ago',
      'node-2  agent   10.0.0.12  ready  1 s ago',
      'node-3  agent   10.0.0.13  ready  2 s ago',
      'All of them: VERSION v1.36.2+k3s1',
    ])
    expect(tableOf(3, 80)[0]).toMatch('VERSION')
  })
})
