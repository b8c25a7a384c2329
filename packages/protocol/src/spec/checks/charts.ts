import { builtInAddonChart } from '../../k3s/charts.ts'
import type { AddonSpec } from '../../resources/addon-spec.ts'
import { type ChartSource, chartSourceOf } from '../charts/chart-source.ts'

/** A field of an add-on, and what is wrong with it. */
export type AddonFieldError = readonly [field: keyof AddonSpec, reason: string]

type Check = (addon: AddonSpec, source: ChartSource | undefined) => AddonFieldError | false

/** k3s names the Helm job `helm-install-drover-NAME`, and a job's name has at most 63 characters. */
const MAX_NAME_LENGTH = 43

const IMPORT =
  'run helm package if it is a folder, then drover artifacts import FILE --kind chart, and write chart: sha256:HASH'

const isChartName = (chart = '://'): boolean => !chart.includes(':')

const checkChartName: Check = ({ chart = '', repository }) => {
  if (!isChartName(chart))
    return (
      repository !== undefined && [
        'repository',
        "isn't used, because chart is a complete address: remove it, or write only the chart's name there",
      ]
    )
  if (/^\.|\.(?:tgz|tar\.gz)$/.test(chart))
    return ['chart', `names a local file, which servers can't read: ${IMPORT}`]
  const [alias = '', name] = chart.split('/')
  return (
    name !== undefined &&
    repository?.startsWith('oci:') !== true && [
      'chart',
      `starts with the name of a repository: write chart: ${name}, and the address of ${alias} from helm repo list as repository`,
    ]
  )
}

const checkBuiltIn: Check = (addon) => {
  const { name, chart, namespace } = addon
  const builtIn = builtInAddonChart(addon)
  if (builtIn === undefined) return false
  const advice = 'remove this line, or give the add-on another name to install a chart without defaults'
  if (isChartName(chart) && chart !== builtIn.chart)
    return ['chart', `is ${builtIn.chart} for the built-in add-on ${name}: ${advice}`]
  return (
    (namespace ?? builtIn.space) !== builtIn.space && [
      'namespace',
      `is ${builtIn.space} for the built-in add-on ${name}: ${advice}`,
    ]
  )
}

const checkComplete: Check = ({ chart }, source) => {
  if (source !== undefined) return false
  return chart === undefined
    ? ['repository', "needs chart beside it, with the chart's name"]
    : ['chart', 'needs repository beside it, such as repository: https://charts.example.com']
}

const checkRepository: Check = ({ repository = '' }) => {
  if (repository.endsWith('/index.yaml'))
    return ['repository', 'must not end in /index.yaml: remove that part']
  if (repository.endsWith('.tgz'))
    return ['repository', 'is the address of a chart: write it as chart, without repository']
  return (
    repository.startsWith('https://artifacthub.io/') && [
      'repository',
      'is a web page: its Install button shows the address of the repository',
    ]
  )
}

const checkVersion: Check = (addon, source) => {
  if (addon.version !== undefined || builtInAddonChart(addon) !== undefined) return false
  if (source?.kind === 'repository')
    return [
      'chart',
      `needs version beside it; helm show chart ${source.chart} --repo REPOSITORY shows the newest`,
    ]
  const isPinned = source?.kind !== 'registry' || /[:@][^/]+$/.test(source.url.slice('oci://'.length))
  return !isPinned && ['chart', 'needs version beside it, such as version: 1.2.3']
}

const checkLogin: Check = ({ auth }, source) => {
  if (auth === undefined) return false
  if (source?.kind === 'archive')
    return ['auth', "k3s sends no login to a chart's own address: use repository and the chart's name"]
  const given = Object.keys(auth).toSorted().join()
  if (given !== 'password,username' && given !== 'secretName')
    return ['auth', 'needs either username and password, or secretName']
  return (
    !/^\$\{secret:[^}]+\}$/.test(auth.password ?? '${secret:none}') && [
      'auth',
      'must not hold the password: store it with drover secret set NAME, and write password: ${secret:NAME}',
    ]
  )
}

const checkTls: Check = ({ ca, plainHttp }, source) => {
  if (plainHttp === true && source?.kind !== 'registry' && source?.kind !== 'cache')
    return ['plainHttp', 'is only for oci:// registries: other repositories can have an http:// address']
  if (ca?.includes('PRIVATE KEY') === true) return ['ca', 'has a private key: give only the certificate']
  return (
    ca?.includes('-----BEGIN CERTIFICATE-----') === false && [
      'ca',
      'must be a PEM certificate, or the name of a .pem or .crt file next to the spec',
    ]
  )
}

const checkNameLength: Check = ({ name }) =>
  name.length > MAX_NAME_LENGTH && [
    'name',
    `is too long for a chart: use at most ${String(MAX_NAME_LENGTH)} characters`,
  ]

/** Each of these assumes that the ones before it have passed. */
const SOURCE_CHECKS = [checkChartName, checkBuiltIn, checkRepository, checkComplete, checkVersion]

/** Checks the fields of an add-on that installs a Helm chart. */
export const chartErrors = (addon: AddonSpec): readonly AddonFieldError[] => {
  const source = chartSourceOf(addon)
  const errorsOf = (checks: readonly Check[]): readonly AddonFieldError[] =>
    checks.map((check) => check(addon, source)).filter((error) => error !== false)
  return [...errorsOf(SOURCE_CHECKS).slice(0, 1), ...errorsOf([checkNameLength, checkLogin, checkTls])]
}
