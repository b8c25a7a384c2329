import { spawnSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { hasDroverHeader } from '../k3s/install/unit.ts'
import { parseRouteUnit, renderRouteUnit } from './default-route.ts'

const wanted = { services: '10.43.0.0/16', iface: 'eth0' }
const text = renderRouteUnit(wanted)

/** Runs the unit's ExecCondition awk program on a routing table, as systemd would, and returns its exit code. */
const condition = (table: string): number | null => {
  const program = /^ExecCondition=awk '(.*)' \/proc\/net\/route$/m.exec(text)?.[1] ?? 'none'
  return spawnSync('awk', [program.replaceAll('$$', '$')], {
    input: `Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\n${table}`,
  }).status
}

describe('dummy route unit', () => {
  it("the dummy route's systemd unit has Drover's header and parses back to its service route", () => {
    expect(hasDroverHeader(text)).toBe(true)
    expect(parseRouteUnit(text)).toEqual(wanted)
    expect(parseRouteUnit(text.replace('# Written by Drover', '# By hand'))).toBeNull()
    expect(parseRouteUnit('')).toBeNull()
  })

  it("the dummy route's systemd unit starts before k3s and uses no shell", () => {
    expect(text).toContain('\nBefore=k3s.service k3s-agent.service\n')
    const programs = text.split('\n').flatMap((line) => /^Exec\w+=-?(\S+)/.exec(line)?.[1] ?? [])
    expect(new Set(programs)).toEqual(new Set(['awk', 'ip']))
  })

  it.each([
    ['no default route', 'eth0\t0000000A\t00000000\t0001\t0\t0\t0\t00FFFFFF\n', 0],
    ['our own', 'drover-route\t00000000\tFF7100CB\t0003\t0\t0\t2031130\t00000000\n', 0],
    ['half of all addresses, as a tunnel may have', 'wg0\t00000000\t00000000\t0001\t0\t0\t0\t00000080\n', 0],
    ['one of the host', 'eth0\t00000000\t0100000A\t0003\t0\t0\t1024\t00000000\n', 1],
    ['only an unreachable route', '*\t00000000\t00000000\t0001\t0\t0\t0\t00000000\n', 1],
  ])(
    "the dummy route's unit is skipped only if the host has a real default route: %s",
    (_name, table, code) => expect(condition(table)).toBe(code),
  )
})
