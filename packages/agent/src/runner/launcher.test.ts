import { OrderIdSchema } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import type { UnitState } from '../host/units.ts'
import { createUnitLauncher } from './launcher.ts'

const ID = { order: OrderIdSchema.parse('ord-aaaaaaaaaaaaaaaa'), attempt: 2 }
const UNIT: UnitState = {
  load: 'loaded',
  active: 'active',
  sub: 'running',
  enabled: false,
  restarts: 0,
  invocation: '',
  stale: false,
}
const hostWith = (
  ran: string[][],
  unit: UnitState,
  { code = 0, systemd = 'systemd 252 (252.39-1~deb12u2)' } = {},
): Parameters<typeof createUnitLauncher>[0] => ({
  tools: {
    read: async () => ({ code: 0, stdout: `${systemd}\n+PAM +AUDIT\n`, stderr: '', timedOut: false }),
    change: async (tool, args) => {
      ran.push([tool, ...args])
      return { code, stdout: '', stderr: 'refused', timedOut: false }
    },
  },
  units: { state: async () => unit },
})

describe('createUnitLauncher', () => {
  it("the launcher starts a step as its own systemd unit, with a time limit and the order's id", async () => {
    const ran: string[][] = []
    await createUnitLauncher(hostWith(ran, UNIT), '/children.cjs').start(ID, 61_500)
    const [command = []] = ran
    expect(command.slice(0, 2)).toEqual(['systemd-run', '--unit=drover-step-ord-aaaaaaaaaaaaaaaa-2'])
    expect(command).toContain('--property=RuntimeMaxSec=62')
    expect(command).toContain('--setenv=DROVER_COMPILE_CACHE=/run/drover/compile-cache')
    expect(command.slice(command.indexOf('--'))).toEqual([
      '--',
      process.execPath,
      '--min-semi-space-size=8',
      '--max-semi-space-size=8',
      '/children.cjs',
      'run-step',
      ID.order,
      '2',
    ])
  })

  it.each([
    ['binary.install', true],
    ['k3s.start', false],
  ] as const)('whether %s yields the CPU to k3s is %s', async (kind, yields) => {
    const ran: string[][] = []
    await createUnitLauncher(hostWith(ran, UNIT), '/children.cjs').start(ID, 1, kind)
    expect(ran[0]?.includes('--property=CPUWeight=20')).toBe(yields)
  })

  it.each([
    ['systemd 239 (239-82.el8)', false],
    ['systemd 243', true],
    ['something else', true],
  ])('with %s, whether a step gets OOMPolicy is %s, and it keeps its sandbox', async (systemd, expected) => {
    const ran: string[][] = []
    await createUnitLauncher(hostWith(ran, UNIT, { systemd }), '/children.cjs').start(ID, 1)
    expect(ran[0]?.includes('--property=OOMPolicy=stop')).toBe(expected)
    expect(ran[0]).toContain('--property=LockPersonality=yes')
  })

  it("the launcher's error includes systemd's output when a step's unit fails to start", async () => {
    await expect(
      createUnitLauncher(hostWith([], UNIT, { code: 1 }), '/children.cjs').start(ID, 1),
    ).rejects.toMatchObject({
      code: 'step.tool',
      evidence: 'refused',
    })
  })

  it.each([
    ['active', true],
    ['activating', true],
    ['deactivating', true],
    ['inactive', false],
    ['failed', false],
    ['refreshing', true],
    ['maintenance', true],
  ])('for a unit that is %s, isRunning returns %s', async (active, running) => {
    expect(await createUnitLauncher(hostWith([], { ...UNIT, active }), '/children.cjs').isRunning(ID)).toBe(
      running,
    )
  })
})
