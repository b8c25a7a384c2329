import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { dataDirAt, initDataDir, readSettings } from './data-dir.ts'

it('a repeated init keeps the mirror configured in the settings file', async () => {
  const root = mkdtempSync(join(tmpdir(), 'drover-home-'))
  try {
    const home = dataDirAt(join(root, 'coordinator'))
    const settings = {
      version: 1,
      listen: { host: '0.0.0.0', port: 8443 },
      advertise: ['https://10.0.0.1:8443'],
    } as const
    await initDataDir(home, { ...settings, advertise: [...settings.advertise] })
    expect(readSettings(home).releaseBase).toBeUndefined()
    const mirrors = { releaseBase: 'http://mirror/k3s', channelBase: 'https://channels' }
    const written = JSON.parse(readFileSync(home.settings, 'utf8')) as object
    writeFileSync(home.settings, JSON.stringify({ ...written, ...mirrors }))
    await initDataDir(home, { ...settings, advertise: ['https://10.0.0.2:8443'] })
    expect(readSettings(home)).toMatchObject({
      ...mirrors,
      advertise: ['https://10.0.0.2:8443'],
    })
  } finally {
    rmSync(root, { recursive: true })
  }
})
