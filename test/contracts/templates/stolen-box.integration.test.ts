import { expect, it } from 'vitest'
import { codeBlocksOf, readPage } from '../../docs/pages.ts'
import { createShops, must, pass, readTemplate } from '../../kit/coordinator/template-fleet.ts'

const REMOVAL = codeBlocksOf(readPage('docs/guides/templates.md'))
  .flatMap(({ body }) => body)
  .filter((line) => /^drover delete .*box-17/.test(line))
  .map((line) => line.replaceAll('shop-17', 'edge-2').replaceAll('box-17', 'edge-2-host').split(' ').slice(1))

it.each(['off', 'connected'])("the guide's commands remove a stolen box that is %s", async (state) => {
  const fleet = await createShops(2)
  if (state === 'off') await fleet.disconnect('edge-2')
  await fleet.step(120_000)
  for (const argv of REMOVAL)
    await must(
      fleet,
      ...(state === 'connected' && argv.includes('--without')
        ? argv.toSpliced(argv.indexOf('--without'), 2)
        : argv),
    )
  await pass(fleet)
  expect((await readTemplate(fleet)).boxes).toMatchObject([{ cluster: 'edge-1' }])
  expect(fleet.coordinator.context.removals.has(fleet.site('edge-2').host.id)).toBe(true)
})
