import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { deleteExpiredRows } from '../../packages/coordinator/src/clusters/prune-history.ts'
import { readApprovedText } from '../../packages/coordinator/src/store/plan-notes.ts'
import { callApi } from '../kit/coordinator/call-api.ts'
import { A_CHANGE, edgeSpecOf, ManyClusters } from '../kit/coordinator/many-clusters.ts'
import { reportFacts } from '../kit/coordinator/scripted-host.ts'

const NEWER = edgeSpecOf('edge-1', A_CHANGE)
const STALE = edgeSpecOf('edge-1', 'options: { kubelet-arg: [max-pods=150] }\n')

describe('a plan that names the revision which its spec started from', () => {
  let fleet: ManyClusters
  beforeEach(async () => void (fleet = await ManyClusters.create(1)))
  afterEach(() => fleet.coordinator.remove())

  const call = (line: Parameters<typeof callApi>[1], body?: unknown, token = fleet.admin) =>
    callApi(fleet.coordinator, line, { token, body })
  const revisionAt = async (path = 'clusters/edge-1') =>
    (await call(`GET /api/v1/${path}/spec`)).json['revision']
  const plan = (spec: string | undefined, base?: unknown) =>
    call(`POST /api/v1/clusters/edge-1/forecast${typeof base === 'string' ? `?base=${base}` : ''}`, { spec })
  /** Has an operator approve a spec, and returns the plan's ID. */
  const change = async (spec = NEWER): Promise<string> => {
    const { id, hash } = (await plan(spec)).json
    fleet.coordinator.clock.advance(1)
    const operator = await fleet.coordinator.token('operator')
    expect((await call(`POST /api/v1/forecasts/${String(id)}/approve`, { hash }, operator)).status).toBe(201)
    return String(id)
  }
  const finishRun = async (): Promise<void> => {
    while (fleet.coordinator.context.state.runs.get('edge-1')?.endedAt === null) await fleet.step()
  }

  it('is refused after a change, with its author and a command that shows it', async () => {
    const base = await revisionAt()
    expect((await plan(STALE, base)).status).toBe(201)
    const id = await change()
    await finishRun()
    expect((await fleet.cli(['drain', 'edge-1-host', '--yes'])).code).toBe(0)
    const plans = (await call('GET /api/v1/forecasts')).text
    expect(await plan(STALE, base)).toMatchObject({
      status: 409,
      json: {
        code: 'spec.stale',
        message: `the spec of edge-1 has changed since you read it, last by operator-person. To see that change, run \`drover describe plan ${id}\``,
      },
    })
    expect((await call('GET /api/v1/forecasts')).text).toBe(plans)
    expect((await fleet.cli(['describe', 'plan', id])).out).toMatch(/\+.*max-pods=200/)
    expect((await plan(STALE, await revisionAt())).status).toBe(201)
    expect((await plan(STALE)).status).toBe(201)
  })

  it('is accepted after an approval that left the spec as it was', async () => {
    await change()
    const base = await revisionAt()
    await change()
    expect((await plan(STALE, base)).status).toBe(201)
  })

  it('is refused after a change of comments, which `drover apply --yes` saves without a run', async () => {
    const base = await revisionAt()
    const { runs } = fleet.coordinator.context.state
    const run = runs.get('edge-1')?.id
    const text = `# the first shop\n${edgeSpecOf('edge-1')}`
    const file = join(fleet.coordinator.root, 'edge-1.yaml')
    writeFileSync(file, text)
    fleet.coordinator.clock.advance(1)
    expect((await fleet.cli(['apply', '-f', file, '--dry-run', '--yes'])).out).not.toContain('Saved')
    expect((await fleet.cli(['apply', '-f', file, '--yes'])).out).toMatch(
      /Nothing to do.*Saved the spec's comments/s,
    )
    expect((await fleet.cli(['apply', '-f', file, '--yes'])).out).not.toContain('Saved')
    expect([(await fleet.cli(['get', 'spec'])).out, runs.get('edge-1')?.id]).toEqual([text, run])
    expect((await plan(STALE, base)).json['message']).toContain('last by')
  })

  it('saving a text is refused for a plan that changes more, and only the newest text is never pruned', async () => {
    const save = async (text: string) => {
      fleet.coordinator.clock.advance(1)
      return call(`POST /api/v1/forecasts/${String((await plan(text)).json['id'])}/save-text`)
    }
    expect((await save(NEWER)).json['code']).toBe('resource.conflict')
    const { id } = (await save(`# one\n${edgeSpecOf('edge-1')}`)).json
    await save(`# two\n${edgeSpecOf('edge-1')}`)
    const { db, now } = fleet.coordinator.context
    await deleteExpiredRows({ db, now: () => now() + 400 * 86_400_000 }, { pause: 0 })
    const texts = await db.selectFrom('forecast').select('id').where('id', '=', String(id)).execute()
    const cluster = fleet.coordinator.context.state.clusters.get('edge-1')
    expect([texts, (await readApprovedText(db, cluster))?.written.text]).toEqual([
      [],
      `# two\n${edgeSpecOf('edge-1')}`,
    ])
  })

  it('is refused once the cluster is deleted, also if a new one has the same name and spec', async () => {
    const base = await revisionAt()
    await fleet.cli(['delete', 'cluster', 'edge-1', '--confirm', 'edge-1', '--wait'])
    expect((await plan(STALE, base)).json['message']).toBe(
      'cluster edge-1 has been deleted since you read its spec',
    )
    expect(await revisionAt(`forecasts/${String((await plan(STALE)).json['id'])}`)).toBeUndefined()
    const id = await change(edgeSpecOf('edge-1'))
    expect((await plan(STALE, base)).json['message']).toContain(`drover describe plan ${id}`)
  })

  it.each(['', '1', 'none'])('is invalid if that is %j', async (base) => {
    expect((await plan(STALE, base)).json['code']).toBe('request.invalid')
  })

  it("can get it from an unapproved plan's spec, to plan that again", async () => {
    const base = await revisionAt()
    const { id } = (await plan(STALE)).json
    const approved = await change()
    expect(await revisionAt(`forecasts/${String(id)}`)).toBe(base)
    expect(await revisionAt(`forecasts/${approved}`)).toBeUndefined()
  })

  it('is implied by `drover apply CLUSTER`, if a change is approved while the hosts report', async () => {
    const { hub, context, clock } = fleet.coordinator
    const { host, nodes } = fleet.site('edge-1')
    Object.assign(host.facts.k3s, { state: 'failed' })
    await reportFacts(fleet.coordinator, host, nodes)
    const { id, hash } = (await plan(NEWER)).json
    clock.advance(1000)
    hub.sent.clear()
    Object.assign(context, { hostWaitTimeoutMs: 60_000 })
    const applied = fleet.cli(['apply', 'edge-1', '--yes'])
    await expect.poll(() => hub.sent.get(host.id)?.some(({ t }) => t === 'observe')).toBe(true)
    expect((await call(`POST /api/v1/forecasts/${String(id)}/approve`, { hash })).status).toBe(201)
    await reportFacts(fleet.coordinator, host, nodes)
    expect(await applied).toMatchObject({
      code: 3,
      err: expect.stringContaining('has changed since') as string,
    })
  })

  it('keeps `drover upgrade k3s` from undoing a change that is approved after it has read the spec', async () => {
    const { specThread } = fleet.coordinator.context
    vi.spyOn(specThread, 'parse').mockImplementationOnce(async (...args) => {
      await change()
      return specThread.parse(...args)
    })
    expect(await fleet.cli(['upgrade', 'k3s', 'edge-1', '--to', '1.36.9+k3s1', '--yes'])).toMatchObject({
      code: 3,
      err: expect.stringContaining('last by operator-person') as string,
    })
    expect((await fleet.cli(['get', 'spec'])).out).toBe(NEWER)
  })
})

describe('a spec file that lacks a newer edit', () => {
  let fleet: ManyClusters
  beforeEach(async () => void (fleet = await ManyClusters.create(1)))
  afterEach(() => fleet.coordinator.remove())

  const OLDER = edgeSpecOf('edge-1', 'tlsSans: [shop.example.org]\n')
  const applyFile = (text: string, token = fleet.admin) => {
    const file = join(fleet.coordinator.root, 'edge-1.yaml')
    writeFileSync(file, text)
    fleet.coordinator.clock.advance(1)
    return fleet.cli(['apply', '-f', file, '--yes'], token)
  }
  const approvedText = async () => (await fleet.cli(['get', 'spec'])).out
  /** Edits the spec as the web page does, with the token that also applies the file. */
  const editOnPage = async (spec: string): Promise<void> => {
    const call = async (line: Parameters<typeof callApi>[1], body?: unknown) =>
      (await callApi(fleet.coordinator, line, { token: fleet.admin, body })).json
    const { revision } = await call('GET /api/v1/clusters/edge-1/spec')
    const { id, hash } = await call(`POST /api/v1/clusters/edge-1/forecast?base=${String(revision)}`, {
      spec,
    })
    fleet.coordinator.clock.advance(1)
    await call(`POST /api/v1/forecasts/${String(id)}/approve`, { hash })
  }

  it("isn't approved by --yes, but by the command that the refusal prints", async () => {
    await applyFile(NEWER, await fleet.coordinator.token('operator'))
    const { code, out, err } = await applyFile(OLDER)
    expect([code, await approvedText()]).toEqual([3, NEWER])
    expect(out.replaceAll(/\s+/g, ' ')).toContain(
      'undoes a newer edit of options.kubelet-arg by operator-person',
    )
    const [command = ''] = /(?<=drover )approve \S+/.exec(err) ?? []
    expect((await fleet.cli([...command.split(' '), '--yes'])).code).toBe(0)
    expect(await approvedText()).toBe(OLDER)
  })

  it("is refused in a folder too, after the user's own edit on the web page", async () => {
    await editOnPage(NEWER)
    expect(await fleet.apply()).toMatchObject({ code: 3, err: expect.stringContaining('undo') as string })
    expect(await approvedText()).toBe(NEWER)
  })

  it('is approved once it has that edit, and may then revert it', async () => {
    await editOnPage(NEWER)
    expect((await applyFile(`${OLDER}${A_CHANGE}`)).code).toBe(0)
    expect((await applyFile(OLDER)).code).toBe(0)
    expect(await approvedText()).toBe(OLDER)
  })
})
