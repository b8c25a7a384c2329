// Saves the manual's screenshots of the web page to docs/page.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { createSignInLink } from '../kit/coordinator/sign-in.ts'
import { changeTemplate } from '../kit/model/fleet-events.ts'
import { FIRST_VERSION, MINUTE, nextPatchOf } from '../kit/model/specs.ts'
import { emptyMemory } from '../kit/model/turn.ts'
import { evaluateInPage, openBrowser, waitForText } from '../kit/page/browser.ts'
import { HOME_SPEC, openPicturedSite } from './pictured-site.ts'

/** The overview is rebuilt once a second, and a screen's details are refreshed after that. */
const SETTLED_MS = 2_500

const target = mkdtempSync(join(tmpdir(), 'nas-'))
const { site, url, close } = await openPicturedSite(target)
const browser = await openBrowser()
const page = await browser.newPage()

const save = async (name: string, screen: string, expected: RegExp): Promise<void> => {
  await page.goto(url + screen)
  await waitForText(page, expected, 'main')
  await wait(SETTLED_MS)
  const path = fileURLToPath(new URL(`../../docs/page/${name}.png`, import.meta.url))
  const height = await evaluateInPage<number>(
    page,
    "document.querySelector('main').getBoundingClientRect().bottom + scrollY",
  )
  await page.screenshot({ path, clip: { x: 0, y: 0, width: 1_280, height: Math.ceil(height) } })
  process.stdout.write(`${path}\n`)
}

const saveUpgrade = async (): Promise<void> => {
  const spec = HOME_SPEC.replace(FIRST_VERSION, nextPatchOf(FIRST_VERSION))
  const { id, hash } = (await site.api('POST /api/v1/clusters/home/forecast', { spec })).json
  await save('plan', `/c/home/plan/${String(id)}`, /Approve \d+ steps/)
  await site.api(`POST /api/v1/forecasts/${String(id)}/approve`, { hash })
  for (let round = 0; round < 5; round += 1) await site.tick(7_000)
  await save('run', `/c/home/plan/${String(id)}`, /steps are done/)
  await site.pass(15 * MINUTE)
}

try {
  await page.emulateTimezone('UTC')
  await page.goto(`${url}/sign-in#${await createSignInLink(site.coordinator, site.token)}`)
  await waitForText(page, /home/, 'main')
  await save('fleet', '/', /Coordinator backups/)
  await save('cluster', '/c/home', /5.5 Ready/)
  await save('host', '/h/home-4', /Fingerprint/)
  await save('snapshots', '/c/home/snapshots', /shop.data/)
  await save('ports', '/c/home/ports', /Port 6443 is/)
  await save('spec', '/c/home/spec', /History/)
  await saveUpgrade()
  const memory = emptyMemory()
  await changeTemplate({ site, memory }, 'good')
  await site.pass(MINUTE)
  await save('rollout', `/rollouts/${memory.fleetChanges[0]?.rollout ?? ''}`, /shop-4/)
  await save('template', '/templates/shops', /box-4/)
  for (const machine of site.world.machines) if (machine.name === 'home-2') machine.power = 'off'
  await site.pass(3 * MINUTE)
  await save('dead-server', '/c/home', /home-2 has been down/)
} finally {
  await browser.close()
  await close()
  rmSync(target, { recursive: true })
}
