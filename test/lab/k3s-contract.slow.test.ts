import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { K3S_CHECK_GROUPS } from '../contracts/k3s/chapters.ts'
import { installK3sBinary } from '../contracts/k3s/install.ts'
import type { K3sTestHosts, K3sUnderTest } from '../contracts/k3s/site.ts'
import { prepareK3sBinaries } from '../contracts/k3s/binaries-under-test.ts'
import { openLab, type Lab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'

const skipped = skipOrFail()
const folder = skipped ? '' : await mkdtemp(join(tmpdir(), 'k3s-contract-'))
const contractSubjects = skipped ? [] : await prepareK3sBinaries(folder, process.env)

async function openSite(subject: K3sUnderTest, lab: Lab): Promise<K3sTestHosts> {
  const need = subject.kind === 'k3s' ? { k3sReal: true } : { node: true }
  const host = async (name: string) => {
    const added = await lab.addHost({ name, ...need })
    await installK3sBinary(subject, added)
    return added
  }
  const [server, agent, spare] = await Promise.all([host('one'), host('two'), host('three')])
  return { subject, server, agent, spare }
}

describe.skipIf(skipped)('k3s behaviour that Drover relies on', () => {
  afterAll(() => rm(folder, { recursive: true, force: true }))

  describe.each(contractSubjects)('checked against the $kind', (subject) => {
    let lab: Lab
    let site: K3sTestHosts

    beforeAll(async () => {
      process.stdout.write(`k3s contract: held against the ${subject.kind} (${subject.binary})\n`)
      lab = await openLab({ name: `contract-${subject.kind}-${process.pid}` })
      site = await openSite(subject, lab)
    })
    afterAll(() => lab.close())

    describe.each(K3S_CHECK_GROUPS)('$title', (chapter) => {
      beforeAll(() => chapter.prepare?.(site))
      it.each(chapter.facts)('k3s behaves as Drover expects: $name', async (fact) => {
        await expect(fact.check(site)).resolves.toBeUndefined()
      })
    })
  })
})
