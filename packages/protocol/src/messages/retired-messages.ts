/** The texts of codes that Drover no longer emits, and that stored events still name. */
export const RETIRED_MESSAGES: ReadonlyMap<string, string> = new Map([
  ['finding.volumes-unprotected', 'no backup has the data of {claims}, because the spec backs up no volume'],
  ['finding.volumes-on-other-storage', 'no backup has the data of {claims} in {cluster}'],
  ['finding.volume-pause-off', '{claims} could be backed up as of one instant'],
])
