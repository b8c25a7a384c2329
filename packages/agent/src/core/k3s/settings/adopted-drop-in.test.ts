import { filesInMemory } from '@drover/test/kit/builders/files-in-memory.ts'
import { expect, it } from 'vitest'
import { renderK3sUnit } from '../install/unit.ts'
import { renderAdoptedDropIn } from './adopted-drop-in.ts'

const UNIT = '/etc/systemd/system/k3s-agent.service'
const DROP_IN = `${UNIT}.d/00-adopted.conf`

const render = (files: Readonly<Record<string, string>>): Promise<string | null> =>
  renderAdoptedDropIn(filesInMemory(files), 'agent')

it.each([
  ["Drover's own unit", `${renderK3sUnit('agent')}[Unit]\nAfter=a.service\n`],
  ["the installer's environment file", `[Service]\nEnvironmentFile=${UNIT}.env\nType=exec\n`],
  ['a line outside any section, which systemd ignores', 'After=a.service\n'],
])('there is no drop-in for %s', async (_what, text) => {
  expect(await render({ [UNIT]: text })).toBeNull()
})

it('a repeated adoption adds to the lines of the earlier one, and an interrupted one renders the same text', async () => {
  const unit = '[Unit]\r\nAfter=b.service\r\n\r\n  [Service]\r\nNice=1\r\n'
  const text = await render({ [UNIT]: unit, [DROP_IN]: '[Unit]\nAfter=a.service\n' })
  expect(text?.replace(/^#.*\n/, '')).toBe('[Unit]\nAfter=a.service\nAfter=b.service\n[Service]\nNice=1\n')
  expect(await render({ [UNIT]: unit, [DROP_IN]: text ?? '' })).toBe(text)
})
