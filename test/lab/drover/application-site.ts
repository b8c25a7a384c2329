// The README's cluster with the applications, for tests that judge each operation from outside.
import { checkApplications } from '../applications/check.ts'
import { deployApplications } from '../applications/deploy.ts'
import { buildImages, preloadImages } from '../applications/images.ts'
import { HELM_UPGRADE, KUBECTL_APPLY } from '../applications/user-tools.ts'
import type { StatedLoss } from '../applications/writes.ts'
import type { LabSpec } from '../lab.ts'
import { openQuickStart, type QuickStart } from './quick-start.ts'
import { provideRestic } from './walkthrough.ts'

/** Undoes the damage that a faulty operation may leave, so that the next one is judged by itself. */
const REPAIR = `kubectl delete pods -n kube-system --field-selector status.phase=Running
  kubectl rollout status -n kube-system deployment/traefik --timeout 300s
  ${KUBECTL_APPLY}
  ${HELM_UPGRADE} --force-conflicts`

const timed = async <T>(what: string, work: () => Promise<T>, show: (result: T) => string): Promise<T> => {
  const began = Date.now()
  const result = await work()
  process.stdout.write(`${what}\n${show(result)}\n(${String(Math.round((Date.now() - began) / 1000))} s)\n`)
  return result
}

const setUp = async (tour: QuickStart, spec: string | undefined, volumesOn: string) => {
  const { lab, laptop } = tour
  const type = (line: string): Promise<string> =>
    timed(`$ ${line}`, () => tour.type(`{ ${line}; } 2>&1`), String)
  const images = await buildImages(laptop.home)
  await Promise.all([
    tour.type(tour.blocks.install),
    ...lab.hosts().map((host) => preloadImages(host, images)),
  ])
  if (spec !== undefined)
    await tour.type(`cat >home.yaml <<'END'\n${spec.replace(/v1\.\S+/, tour.k3s.version)}\nEND`)
  await type(`${tour.blocks.up} -f home.yaml --recovery-key-file recovery.key --yes`)
  await provideRestic(tour)
  const applications = await timed(
    'the applications',
    () => deployApplications(tour, volumesOn),
    () => 'work',
  )
  return {
    tour,
    type,
    images,
    client: applications.client,
    /** Runs an operation under a writing client, and returns what is wrong as soon as it has ended. */
    judge: async (operation: () => Promise<readonly StatedLoss[] | void>): Promise<readonly string[]> => {
      const stopWriting = applications.client.keepWriting(lab.host('one').address)
      try {
        const losses = (await operation()) ?? []
        const check = () => checkApplications(applications, losses)
        const problems = await timed('the check', check, (all) => all.join('\n') || 'passes')
        if (problems.length > 0)
          await timed(
            'the repair',
            () => laptop.sh(REPAIR),
            ({ stderr }) => stderr,
          )
        return problems
      } finally {
        await stopWriting()
      }
    },
  }
}

export type ApplicationSite = Awaited<ReturnType<typeof setUp>>

type SiteSpec = Pick<LabSpec, 'bridges'> & {
  readonly spec?: string
  readonly volumesOn?: string
  /** Runs on the bare hosts, and may return the tour with other commands. */
  readonly prepare?: (tour: QuickStart) => Promise<QuickStart>
}

/**
 * `drover up` makes the first three hosts servers, or only the first if there are two. The volumes are on
 * `two` by default. With `spec`, it gets that file, with the lab's k3s version.
 */
export const openApplicationSite = async (
  name: string,
  hosts: readonly string[],
  { spec, volumesOn = 'two', prepare = async (tour) => tour, ...lab }: SiteSpec = {},
): Promise<ApplicationSite> => {
  const tour = await openQuickStart({ ...lab, name, hosts: hosts.map((host) => ({ name: host })) })
  return prepare(tour)
    .then((prepared) => setUp(prepared, spec, volumesOn))
    .catch(async (error: unknown) => {
      process.stdout.write((await tour.laptop.sh('kubectl get pods,pvc -A -o wide')).stdout)
      await tour.close()
      throw error
    })
}
