import { type Address, formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { describe, expect, it } from 'vitest'
import { chooseNodeAddress, type ChosenAddress } from './choose-address.ts'

const lan = { iface: 'eth0', prefix: 24, dynamic: false }
const route = '10.0.0.0/24 dev eth0 proto kernel scope link src 10.0.0.30'
const chosen = (addresses: readonly Address[], family: 4 | 6 = 4): ChosenAddress | null =>
  chooseNodeAddress(buildHost({ name: 'one', measured: { addresses } }), { network: undefined, family })

describe('chooseNodeAddress', () => {
  it('the address that a host sends from beats floating and secondary ones, citing the route', () => {
    const found = chosen([
      { ...lan, ip: '10.0.0.5', prefix: 32, source: null },
      { ...lan, ip: '10.0.0.6', passing: 'secondary', source: null },
      { ...lan, ip: '10.0.0.30', dynamic: true, source: route },
    ])
    expect(found?.ip).toBe('10.0.0.30')
    expect(found === null ? '' : formatMessage(found.why)).toBe(
      `one uses 10.0.0.30 on eth0, from which it reaches the others (${route})`,
    )
  })

  it("the default route's source beats a lower address on its interface, such as a Droplet's anchor", () => {
    const addresses = ['10.10.0.5', '198.51.100.9'].map((ip) => ({ ...lan, ip, source: route }))
    const host = buildHost({ name: 'one', measured: { addresses, defaultSource: '198.51.100.9' } })
    expect(chooseNodeAddress(host, { network: undefined, family: 4 })?.ip).toBe('198.51.100.9')
  })

  it('skips temporary and deprecated IPv6 addresses', () =>
    expect(
      chosen(
        [
          { ...lan, ip: 'fd00::1', passing: 'temporary' },
          { ...lan, ip: 'fd00::2', passing: 'deprecated' },
          { ...lan, ip: 'fd00::30', dynamic: true },
        ],
        6,
      )?.ip,
    ).toBe('fd00::30'))
})
