import { describe, expect, it } from 'vitest'
import { parseUnitState } from './systemd.ts'

const SHOW_OUTPUT = `LoadState=loaded
ActiveState=active
SubState=running
UnitFileState=enabled
NRestarts=2
InvocationID=0123456789abcdef0123456789abcdef
NeedDaemonReload=no
`

describe('parseUnitState', () => {
  it('parses systemctl show output', () => {
    expect(parseUnitState(SHOW_OUTPUT)).toEqual({
      load: 'loaded',
      active: 'active',
      sub: 'running',
      enabled: true,
      restarts: 2,
      invocation: '0123456789abcdef0123456789abcdef',
      stale: false,
    })
  })

  it('parses a missing unit even when older systemd omits optional properties', () => {
    expect(
      parseUnitState('LoadState=not-found\nActiveState=inactive\nSubState=dead\nUnitFileState=\n'),
    ).toMatchObject({ load: 'not-found', active: 'inactive', enabled: false })
  })

  it.each([
    '',
    '\n',
    'LoadState=loaded\n',
    'ActiveState=\nLoadState=loaded\nSubState=\n',
    'Failed to get properties',
  ])('parseUnitState throws when the `systemctl show` output %j has no unit state', (text) => {
    expect(() => parseUnitState(text)).toThrow("didn't give the state of the service")
  })
})
