// Parses and validates specs, for the coordinator and the CLI. It is an entry point of its own, because it
// needs two YAML parsers that the Drover agent must not load.
export { type FirewallSpec, FirewallSpecSchema } from '../resources/firewall-spec.ts'
export { cidrsIn, familyOf, splitCommaList } from '../net/cidr.ts'
export {
  type AddressPool,
  type AnnouncedAddresses,
  announcedAddressesOf,
  isInPool,
  parseAddressPool,
  poolsOverlap,
} from './address-pool.ts'
export {
  addonTimeoutMinutes,
  chartNameOf,
  chartNamespaceOf,
  type ChartSource,
  chartSourceOf,
} from './charts/chart-source.ts'
export { CHART_FILE_NAMES, expandChartFields } from './charts/chart-fields.ts'
export { HELM_YAML_OPTIONS, toHelmYaml } from './charts/helm-yaml.ts'
export {
  checkSpecOffline,
  type OfflineCheckOptions,
  type OfflineSpecCheck,
  parseSpecOffline,
  PLAN_ONLY_CHECKS,
} from './check-offline.ts'
export { filesNamedBy } from '../files/index.ts'
export { addonFindingsIn, isLonghornBefore } from './checks/addon-findings.ts'
export { configWithAnonymousDefault } from './checks/anonymous-access.ts'
export { NEVER_OPEN } from './checks/firewall.ts'
export { checkEvenCount, checkPoolIsFree } from './checks/spec-findings.ts'
export { parseFileData } from './checks/file-data.ts'
export { sizeLimitError } from './parse/read-yaml.ts'
export { findingsInSettings, versionFindingsIn } from './checks/version-findings.ts'
export {
  addressesIn,
  hostSettingsOf,
  ipFamiliesOf,
  namedBackendOf,
  nodePrefixOf,
  podNetworkOf,
  WIREGUARD_PORTS,
} from './network.ts'
export { specJsonSchema, specJsonSchemaText } from './json-schema/spec-json-schema.ts'
export { bootstrapAddonsOf, knownAddon, managedAddonsOf } from './known-addons.ts'
export {
  type ManifestSummary,
  manifestSummaryCache,
  summarizeApprovedManifest,
  validateManifest,
} from './manifests/manifest-summary.ts'
export {
  apisRemovedBy,
  findRemovedApi,
  findRemovedObjects,
  type RemovedApi,
} from './manifests/removed-apis.ts'
export {
  countBesideNames,
  moveHostSettings,
  replaceHostInSpec,
  type RoleChange,
  withoutServer,
  withRoles,
} from './replace-host-in-spec.ts'
export { editSpecText } from './edit-spec-text.ts'
export { shortenSection, shortenSpec } from './normalize/shorten-section.ts'
export { expandShorthand } from './normalize/shorthands.ts'
export {
  haveSameInheritedOptions,
  appliesToRole,
  disabledComponentsOf,
  packagedChartsOf,
  findOption,
  k3sOptionsFor,
  optionTable,
} from './options/options.ts'
export type { K3sOption } from './options/option.ts'
export { ownedOptionReason } from './options/owned-options.ts'
export type { SpecFiles } from './parse/inline-files.ts'
export { type ParsedSpec, parseSpec } from './parse/parse-spec.ts'
export { schemaKeysAt } from './parse/schema-keys.ts'
export { helmValueAt, otherCniOf } from './cni.ts'
export {
  chooseRelease,
  needsUpstreamLookup,
  type ReleaseChoice,
  type UpstreamLookup,
} from './release/choose-release.ts'
export { versionAliasIn, type VersionAliasQuery } from './release/version-alias.ts'
export { type SecretUse, secretsOfManifest, secretUsesOf } from './secrets/secret-uses.ts'
export {
  filesNamedByRegistries,
  type HostFile,
  registriesTextOf,
  shutdownTextOf,
  specFilesFor,
} from './spec-files.ts'
export { createTextCache, type TextCache } from './text-cache.ts'
export { SnapshotsSchema } from '../resources/backup-spec.ts'
