// Judges an operation by what the applications' users and their owner see. It never asks Drover.
import type { Laptop } from '../drover/laptop.ts'
import type { Lab } from '../lab.ts'
import type { Client } from './client.ts'
import { type Entrance, findEntrances, REQUESTS_PER_HOST } from './entrances.ts'
import { afterGrace } from './grace.ts'
import { tryNewRoute } from './new-route.ts'
import { HELM_UPGRADE, KUBECTL_APPLY } from './user-tools.ts'
import { type Collection, COLLECTION_NAMES, findLostWrites, isStored, type StatedLoss } from './writes.ts'

export type Applications = { readonly lab: Lab; readonly laptop: Laptop; readonly client: Client }

const findRefusals = async (client: Client, { host, address }: Entrance): Promise<readonly string[]> => {
  const collections = Array.from({ length: REQUESTS_PER_HOST }, () => COLLECTION_NAMES).flat()
  const refusals = (await client.write(address, collections))
    .filter(({ isAcknowledged }) => !isAcknowledged)
    .map(({ collection, status }) => `a write to /${collection} through ${host.name} gets ${status}`)
  return [...new Set(refusals)]
}

/** Says through which hosts an application doesn't accept writes. */
export const checkAnswers = async ({ lab, client }: Applications): Promise<readonly string[]> => {
  const entrances = await findEntrances(lab)
  return afterGrace(async () => (await Promise.all(entrances.map((one) => findRefusals(client, one)))).flat())
}

const readThroughAny = async (client: Client, entrances: readonly Entrance[], collection: Collection) => {
  for (const { address } of entrances) {
    const contents = await client.read(address, collection)
    if (contents !== null) return contents
  }
  return null
}

/** The client forgets the writes that are gone, so each loss is reported or excused once. */
const checkData = async ({ lab, client }: Applications, losses: readonly StatedLoss[]) => {
  const entrances = await findEntrances(lab)
  const problems = COLLECTION_NAMES.map(async (collection) => {
    const writes = [...client.acknowledged].filter((write) => write.collection === collection)
    const contents = await readThroughAny(client, entrances, collection)
    if (contents === null) return [`/${collection} can't be read through any host`]
    for (const write of writes) if (!isStored(write, contents)) client.acknowledged.delete(write)
    const lost = findLostWrites(writes, contents, losses)
    if (lost[0] === undefined) return []
    const since = new Date(lost[0].from).toISOString().slice(11, 19)
    return [
      `${String(lost.length)} of ${String(writes.length)} acknowledged ${collection} are lost, from ${since} on`,
    ]
  })
  return (await Promise.all(problems)).flat()
}

const checkTools = async ({ laptop }: Applications): Promise<readonly string[]> => {
  const commands = { 'helm upgrade': HELM_UPGRADE, 'kubectl apply': KUBECTL_APPLY }
  const problems = Object.entries(commands).map(async ([name, command]) => {
    const { code, stderr } = await laptop.sh(command)
    return code === 0 ? [] : [`${name} fails: ${stderr.trim().slice(-1000)}`]
  })
  return (await Promise.all(problems)).flat()
}

/**
 * Returns everything that is wrong with the applications. Call it as soon as Drover's command has returned.
 * Every host that is on must be a Node.
 */
export const checkApplications = async (
  applications: Applications,
  losses: readonly StatedLoss[] = [],
): Promise<readonly string[]> => {
  const problems = [
    ...(await checkAnswers(applications)),
    ...(await checkData(applications, losses)),
    ...(await tryNewRoute({ ...applications, entrances: await findEntrances(applications.lab) })),
    // These come late, because they would put back an object that the operation has left out.
    ...(await checkTools(applications)),
    // By now, a kubelet may have replaced a pod that had outlived the operation.
    ...(await checkAnswers(applications)),
    ...(await checkData(applications, losses)),
  ]
  return [...new Set(problems)]
}
