import { mkdirSync } from 'node:fs'
import { dirname, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { print, title } from './print.ts'
import type { Stage } from './stage.ts'

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url))

/** Last demo chapter: takes a screenshot of the web page from the lab's admin machine. */
export const showPage = async ({ drover }: Stage): Promise<void> => {
  title('drover open')
  const [link, picture] = [await drover.must(['open']), pathOf('../../dist/demo.png')]
  print(`The web page is at ${new URL(link).origin}/, inside the lab's own network.`)
  mkdirSync(dirname(picture), { recursive: true })
  const { code, stdout, stderr } = await drover.lab.admin.exec(
    [process.execPath, pathOf('take-picture.ts'), picture],
    { stdin: link, timeoutMs: 120_000 },
  )
  print(
    code === 0
      ? `It says: ${stdout}\nIts picture: ${relative('.', picture)}`
      : `There is no picture of it; that takes Debian's chromium:\n${stderr}`,
  )
}
