# Holds disks and leaders against their shares. Takes $pgs and $disks, slurped, and $written in MiB.
# Prints what is wrong, then a table, then whether all is well. Each node has one disk.
def mib: . / 1048576 | round;
($pgs[0] | map(select(.id > 0) | .liveBytes //= 0)) as $groups
| ($groups | map(.liveBytes) | add) as $live
| ($groups | map(.liveBytes) | max) as $replica
| ($disks[0] | map(.capacityBytes) | add) as $capacity
| def near($share): (. - $share | fabs) <= ([$share / 5, $replica] | max);
  $disks[0]
| map(.node as $node
    | .liveBytes //= 0
    | .share = 3 * $live * .capacityBytes / $capacity
    | .third = .liveBytes / 3
    | .leads = ($groups | map(select(.leader == $node).liveBytes) | add // 0))
| [ (select(($live | mib) < $written) | "groups count \($live | mib) of \($written) MiB"),
    (map(.liveBytes) | add / 3 | mib | select(. < $written) | "disks count \(.) of \($written) MiB"),
    (.[] | . as $disk
        | (select(.liveBytes | near($disk.share) | not) | "\(.node) does not hold its share"),
          (select(.leads | near($disk.third) | not) | "\(.node) does not lead its share"))
  ] as $wrong
| ($wrong + ["the largest replica has \($replica | mib) MiB"] | join("; ")),
  "MiB\tdisk\tholds\tshare\tleads\tshare",
  (.[] | [.node, (.capacityBytes, .liveBytes, .share, .leads, .third | mib)] | @tsv),
  $wrong == []
