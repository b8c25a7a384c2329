import { X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { dataDirAt, initDataDir, readKeys, readSettings } from '../../system/data-dir.ts'
import { followOwnAddress } from './follow-own-address.ts'

const urlOf = (host: string): string => `https://${host}:8443`

const openCoordinator = async (hosts: readonly string[], listenHost = '0.0.0.0') => {
  const dataDir = dataDirAt(mkdtempSync(join(tmpdir(), 'own-address-')))
  onTestFinished(() => rmSync(dataDir.root, { recursive: true }))
  await initDataDir(dataDir, {
    version: 1,
    listen: { host: listenHost, port: 8443 },
    advertise: hosts.map(urlOf),
  })
  const follow = (lan: Record<string, string>, ...others: string[]) =>
    followOwnAddress(dataDir, {
      lan,
      all: [...Object.values(lan).map((cidr) => cidr.slice(0, -3)), ...others],
    })
  return { dataDir, follow }
}

it("follows its interface's address, with the same key, and leaves names and forwarded addresses alone", async () => {
  const { dataDir, follow } = await openCoordinator(
    ['192.168.1.5', 'drover.example', '10.9.9.9'],
    '192.168.1.5',
  )
  const before = await readKeys(dataDir)
  expect(await follow({ eth0: '192.168.1.5/24', wg0: '10.8.0.1/24' })).toBeNull()
  expect(await follow({ wg0: '10.8.0.1/24' })).toBeNull()
  const moved = ['192.168.7.20', 'drover.example', '10.9.9.9'].map(urlOf)
  expect(await follow({ eth0: '192.168.7.20/24', wg0: '10.8.0.1/24' })).toEqual(moved)
  expect(readSettings(dataDir)).toMatchObject({ advertise: moved, listen: { host: '192.168.7.20' } })
  const after = await readKeys(dataDir)
  expect(after.pin).toBe(before.pin)
  expect(new X509Certificate(after.tlsCertificate).checkIP('192.168.7.20')).toBeDefined()
  expect(await follow({ eth0: '192.168.7.20/24' })).toBeNull()
  expect(await follow({ eth0: '192.168.1.5/24' })).toContain(urlOf('192.168.1.5'))
})

it('keeps an address that the machine still has, or that it never had', async () => {
  const { dataDir, follow } = await openCoordinator(['192.168.1.5'])
  writeFileSync(dataDir.advertisedInterfaces, '{"192.168')
  expect(await follow({ eth0: '192.168.1.6/24' })).toBeNull()
  await follow({ eth0: '192.168.1.5/24' })
  expect(await follow({ eth0: '192.168.1.6/24' }, '192.168.1.5')).toBeNull()
})

it('follows an interface that has a new name and a new lease, but not into another network', async () => {
  const { follow } = await openCoordinator(['192.168.1.5'])
  await follow({ 'eth-before': '192.168.1.5/24', wlan0: '172.20.1.5/24' })
  expect(await follow({ wlan0: '172.20.1.5/24' })).toBeNull()
  expect(await follow({ wlan0: '172.20.1.5/24', enp3s0: '192.168.1.9/24' })).toEqual([urlOf('192.168.1.9')])
})
