import { seededRandom } from '@drover/test/kit/builders/random.ts'
import { describe, expect, it } from 'vitest'
import { type GroupableStep, groupSteps } from './group-steps.ts'

/**
 * Runs groupSteps on steps written as `phase host step`, and returns each group with its hosts. Upper-case
 * steps can't be moved. Steps with the same prefix, such as `a.x` and `a.y`, depend on each other.
 */
const groupsOf = (text: string): readonly string[] => {
  const steps = text.split(', ').map((one): GroupableStep => {
    const [round = '', host = '', step = ''] = one.split(' ')
    const isMovable = step.toUpperCase() !== step
    const [family = ''] = step.split('.')
    const key = isMovable ? step : `${step}${round}`
    return { host, round: Number(round), key, isMovable, isMain: !isMovable, family }
  })
  return groupSteps(steps).map((line) => `${line[0].key} ${line.map(({ host }) => host).join('')}`)
}

describe('groupSteps', () => {
  it.each([
    ['are one line in one round', '1 a get, 1 b get, 1 c GO, 1 d GO', ['get ab', 'GO1 cd']],
    ['stand where the last of them is', '1 a get, 2 c GO, 3 b get', ['GO2 c', 'get ab']],
    ['that have one place stay apart across rounds', '1 a GO, 2 b GO', ['GO1 a', 'GO2 b']],
    [
      'come forward before what one of their hosts does next',
      '1 a get, 2 a GO, 3 b get',
      ['get ab', 'GO2 a'],
    ],
    [
      'come forward with what has to be before them',
      '1 a fw.try, 2 a fw.keep, 3 a GO, 4 b fw.try, 5 b fw.keep, 6 b GO',
      ['fw.try ab', 'fw.keep ab', 'GO3 a', 'GO6 b'],
    ],
    [
      'stay apart where one of them waits for something that has its place',
      '1 a set, 2 a GO, 3 b GO, 4 b set',
      ['set a', 'GO2 a', 'GO3 b', 'set b'],
    ],
    [
      'may pass what nothing waits for',
      '1 a set, 2 a ~tell, 3 b GO, 4 b set',
      ['~tell a', 'GO3 b', 'set ab'],
    ],
    [
      'that a host takes again and again stay where they are',
      '1 a let, 1 c let, 2 a let, 2 b let, 3 c GO, 4 a let, 4 b let',
      ['let c', 'GO3 c', 'let aabab'],
    ],
  ])("when a plan's steps are grouped for display, equal steps %s", (_what, text, lines) =>
    expect(groupsOf(text)).toEqual(lines),
  )

  it("groupSteps preserves the order of each host's steps", () => {
    const text = '1 a get, 1 b get, 2 a set, 3 a GO, 4 c get, 5 c set, 5 b set, 6 b GO, 7 c GO'
    expect(groupsOf(text)).toEqual(['get abc', 'set acb', 'GO3 a', 'GO6 b', 'GO7 c'])
  })

  it('groupSteps keeps every step and respects dependencies in random plans', () => {
    for (let seed = 0; seed < 500; seed += 1) {
      const random = seededRandom(seed)
      const pick = (count: number): number => Math.floor(random() * count)
      const steps = Array.from({ length: 12 }, (_, at): GroupableStep => {
        const round = Math.floor(at / 2)
        const isMovable = pick(3) > 0
        const family = String(pick(2))
        const key = `${family}.${String(pick(2))}${isMovable ? '' : `!${String(round)}`}`
        return { host: String(pick(3)), round, key, isMovable, isMain: !isMovable, family }
      })
      const all = groupSteps(steps).flat()
      expect(new Set(all)).toEqual(new Set(steps))
      const misordered = all.filter((step, at) =>
        all
          .slice(0, at)
          .some(
            (before) =>
              before.host === step.host &&
              before.round > step.round &&
              (before.isMain || step.isMain || before.family === step.family),
          ),
      )
      expect([seed, misordered]).toEqual([seed, []])
    }
  })
})
