import { text } from 'node:stream/consumers'
import { mkdirSync, readdirSync, rmSync } from 'node:fs'
import { setTimeout as wait } from 'node:timers/promises'
import {
  openBrowser,
  waitForText,
  pageTextOf,
  tabToAndPress,
  waitForEditorText,
} from '../kit/page/browser.ts'
const [link, browser] = [await text(process.stdin), await openBrowser()]
const dir = '/var/tmp/web-shots/dl'
try {
  const page = await browser.newPage()
  page.on('console', (l) => l.type() === 'error' && console.log('CONSOLE', l.text()))
  const go = (p) => page.goto(new URL(p, link).href)
  await page.goto(link.trim())
  await waitForText(page, /home/, 'tbody')
  if (process.argv[2] === 'revoke') {
    await go('/c/home/kubeconfig')
    await waitForText(page, /Revoke…/, 'main')
    await tabToAndPress(page, /^Revoke…/)
    await tabToAndPress(page, /^Revoke kc/)
    await waitForText(page, /revoked/, 'table')
    await go('/c/home')
    await waitForText(page, /Plan the repair/, 'main')
    await wait(2000)
    await page.screenshot({ path: '/var/tmp/web-shots/real-fault.png', fullPage: true })
    await go('/h/node-2')
    await waitForText(page, /Plan the repair/, 'main')
    await wait(2000)
    await page.screenshot({ path: '/var/tmp/web-shots/real-host.png' })
    await tabToAndPress(page, /^Plan the repair/)
    await waitForText(page, /Approve/, 'main')
    console.log(await pageTextOf(page))
    await tabToAndPress(page, /^Approve/)
    await waitForText(page, /^Completed/)
    console.log(await pageTextOf(page))
  } else {
    await waitForText(page, /% of/, 'main')
    await page.screenshot({ path: '/var/tmp/web-shots/real-fleet.png', fullPage: true })
    await go('/c/home/spec')
    await waitForEditorText(page, /cluster/)
    await go('/c/home/upgrade')
    await waitForText(page, /is on k3s/)
    console.log(await pageTextOf(page, 'main'))
    rmSync(dir, { recursive: true, force: true })
    mkdirSync(dir)
    await (
      await browser.target().createCDPSession()
    ).send('Browser.setDownloadBehavior', { behavior: 'allow', downloadPath: dir })
    await go('/c/home/kubeconfig')
    await page.locator('button.first').click()
    await waitForText(page, /^Downloaded/)
    await wait(2500)
    await page.screenshot({ path: '/var/tmp/web-shots/real-kube.png', fullPage: true })
    console.log(readdirSync(dir))
  }
} finally {
  await browser.close()
}
