import { expect, it } from 'vitest'
import { type Network, settingsForThisMachine } from './choose-address.ts'

const NAMES: Readonly<Record<string, string[]>> = { here: ['10.0.0.12'], there: ['10.1.0.11'], gone: [] }
const network: Network = {
  addresses: ['10.0.0.12', '10.1.0.12'],
  resolve: async (host) => NAMES[host] ?? [host],
  sourceFor: async (address) => (address?.startsWith('10.1.') === true ? '10.1.0.12' : '10.0.0.12'),
}

it.each([
  ['an address of this machine stays', '10.1.0.12', '10.1.0.12', '10.1.0.12'],
  ['a name that resolves to this machine stays', 'here', 'here', '0.0.0.0'],
  ['another address becomes that on the same network', '10.1.0.11', '10.1.0.12', '0.0.0.0'],
  ['a name of another machine does too', 'there', '10.1.0.12', '0.0.0.0'],
  ['a name without an address becomes that of the default route', 'gone', '10.0.0.12', '0.0.0.0'],
])('after a recovery, %s', async (_, ...[before, after, listen]) => {
  const old = { listen: { host: before, port: 9443 }, advertise: [`https://${before}:9443`] }
  expect(await settingsForThisMachine({ version: 1, ...old }, [], network)).toMatchObject({
    listen: { host: listen, port: 9443 },
    advertise: [`https://${after}:9443`],
  })
})
