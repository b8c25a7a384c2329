import { mkdirSync } from 'node:fs'
import { dirname, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { print, printTitle } from './print.ts'
import type { DemoContext } from './demo-context.ts'

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url))

/** Takes a screenshot of the web page from the lab's admin machine. */
export const demoWebPage = async ({ drover }: DemoContext): Promise<void> => {
  printTitle('drover open')
  const link = await drover.must(['open'])
  const screenshot = pathOf('../../dist/demo.png')
  print(`The web page is at ${new URL(link).origin}/, inside the lab's own network.`)
  mkdirSync(dirname(screenshot), { recursive: true })
  const { code, stdout, stderr } = await drover.lab.admin.exec(
    [process.execPath, pathOf('take-picture.ts'), screenshot],
    { stdin: link, timeoutMs: 120_000 },
  )
  print(
    code === 0
      ? `It says: ${stdout}\nScreenshot: ${relative('.', screenshot)}`
      : `No screenshot was taken; that needs Debian's chromium:\n${stderr}`,
  )
}
