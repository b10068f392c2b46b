import { expect, it } from 'vitest';
import { playSchedule } from '../simulation/play.ts';
import { parseSchedule } from '../simulation/schedule.ts';

/** Each showed a fault or a limit once. The last column is what happens now, and shows that the schedule still gets to its point. */
it.each([
  [
    'two dead hosts whose entries nobody knows are removed',
    'seed 5411 peers 5 two-networks literal; 0s upgrade cleo; seen:stop#3 pause cleo; 70s roll-back anna; ran:unit-stop#1+2s die receiver; ran:unit-stop#1+0.3s die h3',
    /(?:Remove dead peer \S+: done.*){2}/s,
  ],
  [
    'a half-added host that the config lacks is found, and named',
    'seed 5293 peers 4 spares 2 two-networks literal; 70s add anna h5,h6; sent:change#2 die h2; ran:unit-enable-now#1 crash anna; seen:step#36 come-back h1; seen:calm#2 come-back h2; seen:calm#1+20s come-back h3; seen:calm#1 come-back h4; seen:step#46 come-back h5; seen:step#22 come-back h6',
    'If it is meant to be a peer: weave-console add h5',
  ],
  [
    'an executor that was removed without a mark counts as gone',
    'seed 5292 peers 4 names literal; 0s die h2; 70s remove-dead anna h2; ran:weave-rmpeer#1+0.3s crash anna; ran:weave-rmpeer#1 die h1; seen:calm#1 come-back h1; seen:calm#1 come-back h2; seen:step#24 come-back h3; seen:step#38 come-back h4; seen:calm#1 come-back h5',
    'Remove dead peer web2.a.example: done',
  ],
  [
    'a link tells where a removed peer runs whose mark names no host',
    'seed 5219 peers 4 literal; 0s reinstall h1; 70s replace anna h1; ran:unit-enable-now#1 die h1; seen:calm#2 come-back h1; seen:calm#1 come-back h2; seen:calm#1+20s come-back h3; seen:calm#1 come-back h4; seen:calm#1+20s come-back h5',
    'weave-console reset 10.0.0.1',
  ],
  [
    'the chosen entry of a dead host is known to a later resume',
    'seed 1860 peers 5 two-networks literal; 0s die h1; 70s replace anna h1,h6; seen:step#15 die h4; ran:weave-rmpeer#1+2s die receiver; seen:calm#1+20s come-back h1; seen:calm#1 come-back h2; seen:calm#1 come-back h3; seen:calm#1 come-back h4; seen:step#44 come-back h5; seen:calm#1 come-back h6',
    'dora sends',
  ],
  [
    'a reinstalled host keeps its entry in PEERS, which is not its login',
    'seed 1760 peers 5 two-networks literal; 0s reinstall h4; 70s replace anna h4',
    'Replace h4 with its new installation: done',
  ],
  [
    'a leaving host without PEERS does not block the removal of its executor',
    'seed 1760 peers 5 two-networks literal; 0s reinstall h4; 70s remove-dead anna h4; ran:weave-rmpeer#1 die receiver',
    'Remove dead peer h4: done',
  ],
  [
    'a dead host that the config has by its login is removed',
    'seed 431 peers 5 two-networks literal; 0s upgrade cleo; seen:stop#3 pause cleo; 70s roll-back anna; ran:unit-stop#1 die h3; seen:step#6 die h5',
    /Remove dead peer \S+: done/,
  ],
  [
    'a host that was removed by its name is reset by its address',
    'seed 1023 peers 5 names literal; 0s die h4; 70s replace anna h4,h6; ran:weave-rmpeer#1 split h6 240s; seen:calm#1 come-back h1; seen:calm#1 come-back h2; seen:calm#1+20s come-back h3; seen:calm#1 come-back h4; seen:calm#1 come-back h5; seen:calm#2 come-back h6',
    'sends weave-wipe to h4',
  ],
  [
    'a move by name is resumed with a config that has the new address',
    'seed 945 peers 5 moved names literal; 70s move anna h5; sent:write-environment#1 crash anna; ran:write-environment#1+0.3s crash anna',
    'dora sends write-environment',
  ],
  [
    'a removed host with a ring of its own is no split of the members',
    'seed 842 peers 5 spares 0 new literal; 70s create-encrypted anna; ran:weave-prime#1+0.3s reboot h2 180s; ran:weave-prime#1 die heir; seen:calm#2 come-back h1; seen:calm#2 come-back h2; seen:calm#1 come-back h3; seen:calm#1 come-back h4; seen:step#40 come-back h5',
    '10.0.0.1 was removed, and runs weave again',
  ],
  [
    'the mark of a removed host does not fall on a peer with the same short name',
    'seed 361 peers 3 names literal; 70s restart-together anna; sent:unit-restart#1 die h3; ran:unit-restart#1 die receiver',
    'plans reclaim-peer db1.b.example',
  ],
  [
    'a resumed add does not copy from a peer that it has gone on without',
    'seed 1636 peers 3 two-networks; 70s add anna h4; sent:change#1 cut anna h1 40s; sent:change#1 cut ben h3,h2 40s; sent:change#1 remove-dead ben h3',
    'anna goes on without',
  ],
  [
    'the record of a change that was given up does not start a removed host',
    'seed 3615 peers 3 apart literal; 70s heal anna; ran:weave-wipe#1+2s die h2; ran:weave-wipe#1 reboot receiver 90s',
    'plans reclaim-peer',
  ],
  [
    'a removed host is reset, although a peer that was away still lists it',
    'seed 1 peers 5 literal; 0s die h4; 70s remove-dead ben h4; sent:write-environment#1 reboot h2 200s; 320s come-back h4',
    'sends weave-wipe to h4',
  ],
  [
    'the marks on a removed host are ignored',
    'seed 220 peers 5 literal; 0s reinstall h5; 70s replace anna h5; ran:weave-rmpeer#1+0.3s die receiver; seen:step#13 split h3 90s; seen:calm#1 come-back h1',
    'sends weave-wipe to h1',
  ],
  [
    'a removed host that the config lacks is known when it links again',
    'seed 82 peers 3 literal; 70s remove anna h2; seen:calm#1 come-back h2',
    'h2 was removed, and runs weave again',
  ],
  [
    'a dead peer whose login nobody knows is removed by its entry in PEERS',
    'seed 110 peers 3 names two-networks literal; 70s upgrade anna; seen:step#14 crash anna; ran:unit-stop#1+0.3s die receiver',
    'dora sends weave-rmpeer',
  ],
  [
    'a replacement that was given up is finished after a sync has put its new host into PEERS',
    'seed 418 peers 5 literal; 70s replace anna h2,h6; sent:weave-reset#1 reboot h2 180s; ran:weave-reset#1+2s split receiver 90s',
    'anna sends weave-rmpeer',
  ],
  [
    'the PEERS of a dead peer does not make a removed host a member again',
    'seed 164 peers 3 literal; 0s reinstall h1; 70s replace anna h1; sent:change#2 reboot h1 25s; seen:step#12 die heir',
    'No majority   10.0.0.2 did not answer',
  ],
  [
    'a reset waits for a peer that has died since the pre-check',
    'seed 1 peers 5 literal; 70s remove anna h5; ran:unit-disable#1 die h3',
    "Reset weave on h5: not possible now Weave on h3 doesn't answer",
  ],
  [
    'the host that is being added does not make a majority of half of the peers',
    'seed 299 peers 4; 70s add anna h5; ran:lock-record#7 cut anna h4,h1 40s',
    'no majority of the current peers holds it',
  ],
  [
    'nor does it if the other half has only fallen silent',
    'seed 2184 peers 4; 70s add anna h5; sent:lock-record#6 mute anna h4,h3 20s',
    'no majority of the current peers holds it',
  ],
  [
    'a sync copies no PEERS that has lost peers since the pre-check',
    'seed 1 peers 3; 0s drift h1; 1s sync anna h1; sent:change#1 lie-peers h1 90s; sent:change#1 cut sender receiver 0s',
    'PEERS on 10.0.0.1 lacks 10.0.0.2 10.0.0.3',
  ],
  [
    'the only PEERS that can be read must name the peers that are away',
    'seed 748 peers 3; 70s remove anna h2; sent:lock-lease#1 lie-peers receiver 20s; 69s cut anna h3 40s',
    'PEERS on 10.0.0.1 lacks 10.0.0.3',
  ],
  [
    'a console with an old view does not list a removed peer again',
    'seed 2753 peers 3; 0s die h2; 70s remove-dead anna h2; ran:lock-release#1 cut ben h1,h3 1s; ran:lock-release#1+0.1s add ben h4',
    'lacks 10.0.0.2',
  ],
  [
    'a change can be finished after each peer was away at some time',
    'seed 1115 peers 3; 0s kill h3 900s; 70s remove anna h2; ran:write-environment#1 cut sender receiver 3s',
    'anna goes on without 10.0.0.1',
  ],
  [
    'a simulated weave that hung forgets the peer that left meanwhile',
    'seed 734 peers 5; 70s remove anna h3; sent:lock-record#1 hang receiver 7s',
    'anna sees finished',
  ],
  [
    'a removal is finished after the power failed in the middle of the reset',
    'seed 12129 peers 3; 70s remove anna h2; 73s reboot h2 25s; 74s crash anna',
    'dora sends weave-reset',
  ],
  [
    'a removal is finished after a reset that nobody heard of',
    'seed 84 peers 3; 70s remove anna h3; 69s split h3 40s',
    'dora sends weave-reset',
  ],
  [
    'an edit that the host refused leaves nothing to resume',
    'seed 18905 peers 3; 0s reboot h3 80s; 70s sync anna h1; 70s lie-peers h2 90s',
    'exit code 65',
  ],
  [
    'a change does not end as done while a linked peer was left out of its last traffic test',
    'seed 231 peers 5; 0s drift h1; 70s sync anna h1; sent:write-environment#1 mute anna h4,h3 90s; 0s bridge-down h3 200s',
    'The traffic of 10.0.0.3 10.0.0.4 is not known',
  ],
  [
    'the fault of a peer that answers again during the final check is found',
    'seed 231 peers 5; 0s drift h1; 70s sync anna h1; sent:write-environment#1 mute anna h4,h3 40s; 0s bridge-down h3 200s',
    "align leaves: Containers on 10.0.0.3 can't reach other hosts",
  ],
  [
    'a host is added while an upgrade rests, and the peers run two versions',
    'seed 1025 peers 3; 0s upgrade cleo; seen:stop#2 pause cleo; ran:lock-release#1+0.1s add ben h4',
    'ben sees finished',
  ],
  [
    'an upgrade is resumed after a reboot has ended its job',
    'seed 621 peers 3; 70s upgrade anna; ran:unit-stop#1 reboot receiver 25s; ran:unit-stop#1 crash sender',
    'dora sees finished',
  ],
  [
    'a cluster with a chosen range is created on hosts that have no file yet',
    'seed 1 peers 2 spares 0 new strict; 1s create-encrypted anna',
    'anna sees finished',
  ],
  [
    'a rollback restarts a peer that has rebooted with the new password',
    'seed 1 peers 3 strict; 1s password anna; ran:write-environment#1 reboot h1 1s; ran:write-environment#1 pause anna; 40s resume ben; seen:step#5 restore ben',
    'ben sends unit-restart to h1',
  ],
  [
    'a replacement is begun anew after the old peer has died',
    'seed 2334 peers 4; 70s replace anna h1,h5; ran:write-environment#1 die h1; ran:write-environment#1 crash anna; 150s unlock cleo; 150s replace cleo h1,h5',
    'cleo sees finished',
  ],
  [
    'the only running peer is read again for the last traffic test',
    'seed 1199 peers 3; 0s split h3 120s; 0s cut anna h3 120s; 0s kill h2 900s; 70s remove-dead anna h3; 73s bridge-down h1 90s',
    'reclaim-peer leaves: ',
  ],
  [
    'a new password is not rolled back to files with different passwords',
    'seed 4944 peers 3 encrypted; 70s password anna; ran:write-environment#1 crash sender; ran:write-environment#1+15s unlock cleo; ran:write-environment#1+15s password cleo; sent:change#7+4s restore sender',
    'cleo sees finished',
  ],
  [
    'an add stops at its final check when a peer that was seeded apart comes back',
    'seed 5737 peers 3 apart; 0s reboot h3 900s; 70s add cleo h4; sent:lock-record#24 kill receiver 90s',
    'Heal the split first',
  ],
  [
    'the header is not green over the second host of an add',
    'seed 9654 peers 3 spares 2; 70s add anna h4,h5; ran:lock-release#1 cut sender receiver 0s',
    'anna sees finished',
  ],
  [
    'a stopped peer has a finding although its host loses power before it is read',
    'seed 9983 peers 3 encrypted; 0s kill h3 900s; 70s restart-together anna; 70.02s reboot h3 90s',
    'anna began restart-together',
  ],
  [
    'a removal is resumed with the peers that it began with, while another is away',
    'seed 10756 peers 3 moved; 70s remove ben h1; sent:change#4 cut ben h3,h2 20s',
    'dora sees finished',
  ],
  [
    'the rollback of a second password goes back to the first',
    'seed 12188 peers 3; 70s password anna; ran:lock-release#1+0.1s password ben; ran:change#7+4s restore sender',
    'ben comes to restart-back',
  ],
  [
    'the finding of a running add stands for each of its hosts',
    'seed 13210 peers 3 spares 2; 70s add anna h4,h5; ran:lock-release#1 cut sender all 0s',
    'anna sees finished',
  ],
  [
    'the same chosen password may be set twice',
    'seed 206 peers 3; 70s password-from-file anna; ran:lock-release#1+0.1s password-from-file ben',
    'ben sees finished',
  ],
  [
    'the header is not green over the new host of a replacement',
    'seed 14289 peers 3 encrypted; 70s replace anna h2,h4; ran:lock-release#3 cut sender receiver 0s',
    'anna sees finished',
  ],
  [
    'a rollback keeps what a change wrote that was unlocked before',
    'seed 14550 peers 3; 70s set-rolling anna; sent:change#1 pause sender; sent:change#1+1s unlock cleo; sent:change#1+1s set-rolling cleo; ran:unit-start#1+1s restore sender',
    'cleo comes to stop-back:',
  ],
  [
    'the MTU is set again on a bridge that weave made with the old one before its restart',
    'seed 17230 peers 3 encrypted; 70s set-mtu anna; sent:bridge-mtu#1 pause sender; 0s delete-bridge h2 200s',
    'dora comes to restart-again',
  ],
  [
    'a rollback sets the old MTU again on such a bridge',
    'seed 1 peers 3; 70s set-mtu anna; ran:unit-restart#3+1s restore sender; ran:unit-restart#3+0.5s delete-bridge h2 200s; sent:bridge-mtu#4 pause sender',
    'dora comes to restart-back-again',
  ],
  [
    'an add stops at its final check when a peer comes back that was skipped in the rollback of a password',
    'seed 18375 peers 4; 70s password-from-file anna; ran:write-environment#1 reboot receiver 101s; ran:write-environment#1 crash sender; ran:write-environment#1+80s resume ben; sent:write-environment#2+0.1s restore sender; ran:lock-release#1+0.1s add cleo h5',
    'give all the same WEAVE_PASSWORD',
  ],
  [
    'a dead host is not taken for another with the same host name',
    'seed 397 peers 5 names; 0s add cleo h6; 100s die h6; 100s die h1; 200s remove-dead anna h6',
    'anna began reclaim-peer',
  ],
  [
    'the numbering of the hosts never chooses the peer for rmpeer',
    'seed 1318 peers 5 two-networks; 0s die h6; 0s split h5 900s; 0s cut anna h5 900s; 56s remove-dead anna h6',
    'Nothing on record says which peer',
  ],
  [
    'a change is resumed by a console that has other names for the hosts',
    'seed 146 peers 3 names two-networks; 70s add anna h4; ran:unit-enable-now#1 split receiver 90s',
    'dora resumed add-peer',
  ],
  [
    'a peer that a change has gone on without counts for the majority once it is back',
    'seed 268 peers 3; 70s upgrade-from-file anna; 70s sync ben h2; 78s reboot h2 12s; ran:traffic#5 crash sender',
    'dora sends unit-stop to h3',
  ],
  [
    'a new cluster is primed on another host if the first one is left out',
    'seed 1320 peers 3 spares 0 new; 70s create-encrypted anna; sent:weave-prime#1 cut sender receiver 12s',
    'sends weave-prime to h2',
  ],
  [
    'a change is resumed by a console that has only the address of its dead target, and no record of it',
    'seed 1940 peers 3 names; 0s die h3; 70s replace anna h3,h4; sent:change#3 stall receiver 12s; sent:change#3 crash sender',
    'dora resumed replace-dead-peer',
  ],
  [
    'an add whose end no log has does not bring back a host that was removed by hand',
    'seed 1 peers 3 literal colleague; seen:calm#1 add anna h4; seen:calm#2 tear-log all; seen:calm#2 hand-remove h4; seen:calm#2+20s hand-reboot h4',
    'plans remove-peer',
  ],
  [
    'a host that was removed as dead, reinstalled and added by hand can be removed as dead again',
    'seed 3 peers 3 literal colleague; seen:calm#1 die h3; seen:calm#2 reimage h3; seen:calm#2+20s hand-add h3; seen:calm#3 die h3',
    'sends unmark-reclaimed',
  ],
  [
    'a host that came back after a removal by hand, and one that was added by hand, are settled one by one',
    'seed 2 peers 4 literal colleague; seen:calm#1 hand-remove h4; seen:calm#1+20s hand-reboot h4; seen:calm#1+40s hand-add-short h5',
    'plans add-peer',
  ],
  [
    'the death of a peer that nobody dials is noticed by a console that cannot match its entry',
    'seed 180 peers 4 two-networks literal colleague; seen:calm#1 hand-add h5; seen:calm#2 die h5',
    /Remove dead peer \S+: done/,
  ],
  [
    'an add does not list another host that may have been removed',
    'seed 2302 peers 3 spares 2 two-networks literal colleague; seen:calm#1+0s remove anna h1; seen:calm#2+0s hand-add-halfway h1; seen:calm#2+20s hand-remove h3; seen:calm#2+40s hand-reboot h3',
    'plans add-peer',
  ],
  [
    'an outdated mark that only a former peer has is no finding',
    'seed 444 peers 4 two-networks literal colleague; seen:calm#1+0s hand-remove h4; seen:calm#2+0s die h1; seen:calm#3+0s reimage h1; seen:calm#3+20s add anna h1',
    'Add h1: done',
  ],
  [
    'a dead host can be removed once its outdated mark is deleted',
    'seed 2 peers 3 spares 2 names two-networks literal colleague; seen:calm#1+0s die h1; seen:calm#2+0s reimage h1; seen:calm#2+20s hand-add h1; seen:calm#3+0s die h1; seen:calm#4+0s new-machine h1; seen:calm#4+20s hand-add-short h1',
    'Delete outdated marks',
  ],
  [
    'an added host gets no undecided host from the PEERS that it copies',
    'seed 852 peers 4 names two-networks literal colleague; seen:calm#1+0s hand-add-short h5; seen:calm#2+0s die h5; seen:calm#3+0s rotate-log h5; seen:calm#3+20s reimage h5; seen:calm#3+40s hand-add-halfway h5; seen:calm#3+60s hand-remove-halfway h3; seen:calm#3+80s hand-reboot h3',
    'plans remove-peer',
  ],
  [
    'an add that was given up is not advised again once one of its hosts is removed',
    'seed 251 peers 3 spares 2 literal; 70s add anna h4,h5; ran:unit-enable-now#1 reboot h5 25s; ran:write-environment#1 write-back receiver; seen:calm#1+20s come-back h1; seen:step#18 come-back h2; seen:calm#2 come-back h3; seen:calm#2 come-back h4; seen:calm#1 come-back h5',
    'Remove h4: done',
  ],
  [
    'a removal is resumed after the reset of a host that shares its host name',
    'seed 736 peers 3 names; 70s remove anna h3; ran:weave-reset#1 mute sender h2 90s; sent:traffic#5 drop-rule h1 200s',
    'dora comes to summary',
  ],
  [
    'a removal does not expect a host in PEERS that turns out to be removed by hand',
    'seed 960 peers 3 spares 2 two-networks literal colleague; seen:calm#1+0s hand-add-short h4; seen:calm#4+0s hand-remove-short h3; seen:calm#5+0s die h1',
    'Remove dead peer h1: done.',
  ],
  [
    'a half-added host that was removed as dead by its name is recognised at its address',
    'seed 111014 peers 5 names literal; 70s add anna h6; ran:unit-enable-now#1+2s die receiver; ran:unit-enable-now#1+2s crash anna; seen:calm#1 come-back h6',
    'web6 was removed, and runs weave again',
  ],
  [
    'a resume counts a dead target once, which the config knows by its login and PEERS by its name',
    'seed 9000014 peers 5 names two-networks literal; 0s die h3; 70s remove-dead anna h3; ran:weave-rmpeer#1+0.3s die heir',
    'Remove dead peer web3.a.example: done',
  ],
  [
    'a host that returns without a link is not put back',
    'seed 1 peers 3 spares 0; 0s hooks h2; 70s restart anna h2; ran:change#2 split receiver 100s',
    'hook-after-start with exit code 75',
  ],
  [
    'a resume waits for a drain that has outlived its console, and then drains anew',
    'seed 1 peers 3 spares 0 services; 0s service kv:unit all; 0s drains all 120s; 100s restart anna h2; seen:drain#1+5s crash anna; seen:drain#1+40s resume ben',
    /ben sees stop blocked\n.*h2 ends anna's hook-drain with exit code 0\n.*ben sees stop ready.*ben sends hook-drain to h2/s,
  ],
  [
    'a removal that is killed in a renewed drain resumes at its reset',
    'seed 1 peers 3 spares 0 services; 0s service kv:unit all; 0s drains all 15s; 100s remove anna h2; ran:unit-disable#1 cut anna h3 40s; seen:drain#2+5s crash anna; seen:drain#2+60s resume ben',
    /ben resumed remove-peer \w+\n\s*\S+ ben sees reset uncertain.*ben sends hook-drain to h2.*ben sends weave-reset to h2/s,
  ],
  [
    'a host that loses power in its drain, and is never stopped, is put back after a question',
    'seed 112 peers 3 spares 0 services hasty; 0s hooks all; 100s patch-day anna; seen:drain#1+0s reboot h1 60s',
    /anna sends hook-after-start to h1.*anna sees finished/s,
  ],
  [
    'a host whose after-start has vanished is not drained',
    'seed 7 peers 3 spares 0; 0s hooks h2; 70s restart-together anna; seen:traffic#1 delete-after-start h2',
    'goes on without the hook before-stop',
  ],
  [
    'a stop that is confirmed anew after a paused drain goes ahead',
    'seed 9000019 peers 3 spares 0; 0s hooks all; 1s break-after-start h2 120s; 70s maintain anna h2; ran:change#1 pause sender',
    'anna sends unit-stop to h2',
  ],
  [
    'a resume remembers that a stop was sent, if its host has been left out since',
    'seed 9000271 peers 4 literal; 70s restart-all anna; seen:step#6 crash anna; ran:unit-stop#1 die receiver',
    'dora comes to summary',
  ],
  [
    'a downtime does not count from a drain that has failed',
    'seed 1 peers 3 spares 0 services; 0s service kv:unit all; 0s drains all 15s; 1s break-before-stop h2 200s; 100s restart anna h2',
    /the record has \d s for kv-2/,
  ],
  [
    'a power cut in a drain and the later restart are two downtimes',
    'seed 1 peers 3 spares 0 services; 0s service kv:unit all; 0s drains all 45s; 100s restart anna h2; seen:drain#1+8s reboot h2 40s',
    /the record has at most 5\d s for kv-2.*the record has 4\d s for kv-2/s,
  ],
  [
    'the downtime of a watched restart is exact, also after a long drain',
    'seed 1 peers 3 spares 0 services; 0s service kv:unit all; 0s drains all 45s; 100s restart anna h2',
    /the record has 4\d s for kv-2/,
  ],
  [
    'the downtime in a reboot of another host counts from its last answer',
    'seed 1 peers 3 spares 0 services; 0s service kv:unit all; 0s drains h2 120s; 100s restart anna h2; ran:unit-stop#1 hang-start kv h2 110s; ran:unit-stop#1+80s reboot h3 25s',
    /the record has at most [23]\d s for kv-3/,
  ],
  [
    'the downtime of a replica that hangs on another host counts from its first failed check',
    'seed 1 peers 3 spares 0 services; 0s service kv:check all; 100s restart anna h2; ran:unit-stop#1 hang-replica kv h2 100s; ran:unit-stop#1+60s hang-replica kv h3 20s',
    /the record has (?:19|2\d) s for kv-3/,
  ],
  [
    'a power cut that no console has seen gives only a bound',
    'seed 331 peers 3 spares 0 services; 0s service kv:check:compose h2,h3; 100s restart-all anna; seen:stop#3+5s redeploy kv h3; ran:unit-stop#1+9s crash anna; ran:unit-stop#1+25s resume ben; ran:unit-stop#1+20s reboot h3 25s',
    /the record has at most \d\d s for site-kv-1 on h3/,
  ],
  [
    'a weave that is being reset takes no addresses for a new container',
    'seed 121151 peers 3 spares 0 services; 0s service kv:majority:check:rm all; 70s jobs kv:check all; 100s remove anna h1',
    'anna sees finished',
  ],
  [
    'a replica that first starts just before the reboot of its host is brought back',
    'seed 121041 peers 3 spares 0 services; 0s service kv:majority:check:compose:slow all; 70s jobs kv:rm all; 100s maintain anna h3; 98s hang-start kv h3 3s',
    'for site-kv-1 on h3',
  ],
  [
    'jobs that end around a restart cause no question once their likes have finished',
    'seed 121195 peers 3 spares 0 services; 0s service kv:majority:policy all; 70s jobs cron:rare-check all; 100s restart-together anna',
    'anna sees finished',
  ],
  [
    'a removed host that is back is not taken for a reset one with the same short name',
    'seed 121015 peers 5 names literal; 70s remove anna h4; seen:step#2 die h1; ran:weave-reset#1 die heir; seen:calm#1 come-back h1; seen:calm#1+20s come-back h3; seen:calm#1 come-back h4',
    'sends weave-wipe to h4',
  ],
  [
    'a dead peer is removed although one PEERS has missed an earlier removal',
    'seed 121053 peers 3 literal; 0s die h2; 70s replace anna h2,h4; sent:weave-rmpeer#1 reboot h3 25s; seen:step#14 die h4',
    'Remove dead peer h4: done',
  ],
  [
    'a half-removed host is removed although one PEERS has missed an add',
    'seed 121025 peers 4 names literal colleague; seen:calm#1+0s hand-add-short h5; seen:calm#1+20s hand-remove-halfway h1; seen:calm#1+40s hand-reboot h1',
    'Remove web1.a.example: done',
  ],
  [
    'a host that is half swapped for another by hand can be taken out',
    'seed 121099 peers 3 spares 2 literal colleague; seen:calm#1+20s hand-add-short h4; seen:calm#2+20s remove anna h4; seen:calm#3+0s hand-add-halfway h4,h4; seen:calm#3+20s hand-remove-halfway h1,h2,h4; seen:calm#3+40s hand-reboot h1',
    'Remove h1: done',
  ],
  [
    'a cluster whose majority has died during its creation is created without them',
    'seed 121043 peers 3 spares 0 new literal; 70s create anna; ran:change#4 die h1; sent:change#6 die receiver',
    'Create cluster: done',
  ],
  [
    'a version that was just deployed with --rm is a replica by its label, and no job',
    'seed 200323 peers 3 spares 0 services; 0s service api:majority:rm:compose:crashes all; 100s set-rolling anna; 1s roll-out api h1',
    'goes on without api-v2-1',
  ],
  [
    "a removed host doesn't get the entry of another dead peer by the way they are numbered",
    'seed 200203 peers 4 names two-networks literal; 0s die h4; 70s remove-dead anna h4; ran:weave-rmpeer#1+0.3s die h1',
    /plans reclaim-peer 10\.0\.0\.4.*Remove dead peer web1\.a\.example: done/s,
  ],
  [
    'a new cluster whose majority has died after weave was started is primed without them',
    'seed 200283 peers 4 spares 0 new names two-networks literal; 70s create-encrypted anna; sent:unit-enable-now#1 die h4; ran:write-environment#1 die receiver',
    'Prime db1: done',
  ],
  [
    'a resumed change of the password finishes without the only host that got it',
    'seed 10002267 peers 3; 70s password-from-file anna; ran:write-environment#1 reboot receiver 200s; ran:write-environment#1 crash sender; ran:write-environment#1+80s resume cleo',
    /10.0.0.1 was left out, and the next host lacks the password.*sees finished/s,
  ],
  [
    'the limit: an old fault on a path that the first test could not try blocks the final check',
    'seed 10002853 peers 3 encrypted names; 70s set-mtu anna; sent:write-environment#1 reboot h3 150s; sent:write-environment#1+80s resume ben; 300s kill h1 30s; 311s password ben',
    'dora gives up. summary blocked: Large packets are lost between db1.a.example and web3.a.example',
  ],
  [
    'whoever resumes a maintenance and reboots its host waits for it',
    'seed 10001499 peers 3 spares 0; 0s hooks all; 70s maintain anna h2; sent:change#2 split receiver 100s',
    'dora sees finished',
  ],
  [
    'heal gives the command that stops a peer which has rebooted before its reset',
    'seed 10001678 peers 3 apart encrypted; 70s heal anna; sent:change#2 reboot receiver 12s',
    'systemctl stop',
  ],
  [
    "a change doesn't go on without all hosts after its console was cut off",
    'seed 10001770 peers 3 spares 0; 0s replicas all; 70s restart-all anna; seen:stop#2 cut sender all 1s',
    'sees finished',
  ],
  [
    'a new traffic test clears the warning of a test that failed during a partition',
    'seed 10002316 peers 4 two-networks literal; 0s drift h3; 70s sync anna h3; seen:step#6 split h1 240s; sent:write-unit#1 crash anna',
    'dora tests the traffic',
  ],
  [
    'a host that was added again by hand can be listed while some PEERS still names one that has left',
    'seed 10002368 peers 3 spares 2 literal colleague; seen:calm#1+0s add anna h4; seen:calm#2+0s rotate-log h1,h2,h3,h4,h5; seen:calm#2+20s hand-remove-halfway h4,h4; seen:calm#2+40s hand-reboot h4; seen:calm#3+0s tear-log h1,h2,h4,h5; seen:calm#3+20s new-machine h4; seen:calm#3+40s hand-add-halfway h4,h1,h2; seen:calm#4+0s hand-remove-halfway h4,h1,h2; seen:calm#4+20s hand-reboot h4; seen:calm#5+0s hand-add-short h4; seen:calm#6+0s remove anna h4; seen:calm#7+0s reimage h4; seen:calm#7+20s hand-add-short h4; seen:calm#7+40s hand-remove-halfway h2,h3,h4',
    /Add h4: done.*dora plans align/s,
  ],
  [
    'no guessed entry leaves PEERS once a person has denied the peer that goes with it',
    'seed 10002657 peers 4 two-networks literal colleague; seen:calm#1+0s hand-remove h4; seen:calm#2+0s reimage h4; seen:calm#3+0s die h4; seen:calm#5+0s reimage h4; seen:calm#8+0s die h4; seen:calm#9+0s die h1',
    'may be that of another host',
  ],
  [
    'a rollback goes on although the only other peer was left out',
    'seed 240 peers 3 spares 0 hasty; 0s replicas all; 70s set-rolling anna; seen:traffic#2 cut sender h2 20s; ran:unit-start#2+7s restore sender',
    'comes to start-back:',
  ],
  [
    'a rollback asks about a replica that a reboot has deleted in the interrupted turn',
    'seed 47 peers 3 spares 0 services hasty; 0s service kv:majority:rm all; 100s set-rolling anna; ran:unit-stop#1+20s reboot h1 60s; ran:unit-start#2+40s restore anna',
    'kv-1 on 10.0.0.1 was deleted',
  ],
  [
    'a rollback begins with the peer whose replica is out',
    'seed 68 peers 3 spares 0 services hasty; 0s service kv:majority:check all; 100s set-rolling anna; ran:unit-stop#2+2s hang-replica kv h1 900s; ran:unit-start#2+40s restore anna',
    /comes to restore:10.0.0.3\n.* comes to set-back:10.0.0.1/,
  ],
  [
    'a rollback is on record at once',
    'seed 306 peers 3 spares 0 services hasty; 0s service kv:majority:check:unit:attach all; 0s hooks all; 0s drains all 3s; 100s set-rolling anna; ran:unit-stop#2+9s crash anna; ran:unit-stop#2+25s resume ben; ran:unit-start#2+7s restore anna',
    'ben comes to stop-back:',
  ],
  [
    'a rollback that only half of the peers have on record is resumed as a rollback',
    'seed 10004092 peers 4 encrypted names; 70s password-off anna; ran:write-environment#1 mute sender h4,h3 90s; sent:change#1+0.1s restore sender',
    'dora comes to restore:',
  ],
  [
    'a host can be added alone after an add of several was given up',
    'seed 10004993 peers 5 spares 2 encrypted; 70s add anna h6,h7; ran:lock-release#1+0.1s add ben h6; sent:unit-enable-now#1 cut sender receiver 3s',
    'ben sees finished',
  ],
  [
    'no sync is advised from a host that is back with stale data',
    'seed 10004251 peers 3 spares 2 names two-networks literal colleague; seen:calm#1+0s die h1; seen:calm#2+20s hand-add-short h1; seen:calm#4+20s hand-add h1; seen:calm#5+20s die h1; seen:calm#6+0s rotate-log h1,h2,h3,h4,h5; seen:calm#6+20s come-back h1',
    'Reset stale peer db1.a.example: done',
  ],
  [
    'a stale host and one of two members are a majority for its reset',
    'seed 10004710 peers 3 spares 2 two-networks literal colleague; seen:calm#1+0s die h2; seen:calm#2+0s come-back h2',
    'Reset stale peer h2: done',
  ],
  [
    'a peer that has missed its mark and is back does not hold up rmpeer',
    'seed 10006716 peers 5; 0s die h1; 0s reboot h3 80s; 70s remove-dead anna h1; sent:lock-record#22 stall receiver 1s',
    'anna sees finished',
  ],
  [
    'a resume reaches a new host at its address in PEERS, if the login on record is out of reach',
    'seed 131085 peers 3 names two-networks literal; 70s replace anna h2,h4; ran:weave-reset#1 crash anna',
    'Replace web2.a.example with web4.a.example: done',
  ],
  [
    'no sync is advised while it would decide about two hosts at once',
    'seed 10004533 peers 4 names literal colleague; seen:calm#1+0s hand-remove h3; seen:calm#1+20s hand-reboot h3; seen:calm#2+0s hand-add-short h3; seen:calm#2+20s hand-remove-halfway h1; seen:calm#2+40s hand-reboot h1',
    'A sync would also decide whether',
  ],
  [
    "a removed host that can't be compared is added or reset, as a person decides",
    'seed 10007213 peers 3 spares 2 names literal colleague; seen:calm#1+20s hand-add-short h4; seen:calm#2+0s die h4; seen:calm#3+0s reimage h4; seen:calm#3+20s hand-add-halfway h4; seen:calm#3+40s hand-remove-halfway h2',
    /plans reclaim-peer.*plans add-peer 10\.0\.0\.4/s,
  ],
  [
    'the same if no PEERS names it',
    'seed 10007239 peers 3 spares 2 names literal colleague; seen:calm#1+0s hand-add-halfway h4,h2,h3; seen:calm#1+20s hand-add-short h5; seen:calm#2+0s die h5; seen:calm#3+0s reimage h5; seen:calm#3+20s hand-add-short h5; seen:calm#3+40s hand-remove-halfway h2,h3',
    /hand-remove-halfway.* plans add-peer web5\.a\.example/s,
  ],
  [
    'a host without addresses that half of the peers list is not synced back in',
    'seed 131197 peers 4 literal colleague; seen:calm#1+0s die h2; seen:calm#2+20s new-machine h2; seen:calm#2+40s hand-add-halfway h2,h1,h4; seen:calm#3+20s hand-remove-halfway h2,h1,h4; seen:calm#3+40s hand-reboot h2; seen:calm#3+60s hand-remove-halfway h4,h1',
    'anna plans remove-peer 10.0.0.2',
  ],
  [
    'no advice to sync drops a linked peer that the config lacks',
    'seed 131209 peers 4 literal colleague; seen:calm#1+0s die h2; seen:calm#2+20s new-machine h2; seen:calm#2+40s hand-add-halfway h2; seen:calm#3+20s hand-remove-halfway h2; seen:calm#3+40s hand-reboot h2; seen:calm#3+60s hand-remove-halfway h4',
    'A sync also takes 10.0.0.2 out of PEERS',
  ],
  [
    'no advice to sync drops a new machine that has joined at the address of a removed one',
    'seed 12000628 peers 4 names literal colleague; seen:calm#1+0s die h2; seen:calm#2+0s die h1; seen:calm#3+0s new-machine h1; seen:calm#3+20s add anna h1; seen:calm#4+20s hand-remove h1; seen:calm#4+40s hand-reboot h1; seen:calm#5+20s hand-add h1; seen:calm#5+40s new-machine h2; seen:calm#5+60s hand-add-halfway h2',
    'A sync also takes db1.b.example out of PEERS',
  ],
  [
    'the sync that is to list a host everywhere has a source that lists it',
    'seed 20 peers 3 spares 2 literal colleague; seen:calm#1+0s remove anna h2; seen:calm#2+0s hand-add h2; seen:calm#4+20s hand-add-short h5',
    'If it is meant to be a peer: weave-console sync h5',
  ],
  [
    'an add that drift blocks advises no sync which would drop its host',
    'seed 1 peers 5 literal colleague; seen:calm#1+0s remove anna h3; seen:calm#2+0s hand-add-short h3; seen:calm#2+20s hand-remove-halfway h1,h2,h3; seen:calm#2+40s hand-reboot h1',
    'List h1 on all peers first: weave-console add h1',
  ],
  [
    'a peer whose log of a removal is torn does not count as having missed it',
    'seed 11000378 peers 4 names two-networks literal colleague; seen:calm#1+0s hand-add h5; seen:calm#2+0s die h5; seen:calm#3+0s come-back h5; seen:calm#4+0s die h3; seen:calm#5+0s tear-log h2,h4,h5; seen:calm#5+20s reimage h3; seen:calm#5+40s hand-add-halfway h3',
    'A sync also takes',
  ],
  [
    'a cause that was accepted in the plan is accepted for every host',
    'seed 1 peers 2 literal; 70s set-rolling anna',
    'anna sends unit-stop to h2',
  ],
  [
    'a lock that was forced open stays lost while the links come back one by one',
    'seed 1 peers 3 patient; 70s restart-all anna; ran:change#1 cut anna h1 25s; ran:change#1 cut anna h2 33s; ran:change#1 cut anna h3 41s; ran:change#1+12s unlock ben',
    "anna's lock is lost",
  ],
  [
    'a container that starts while the question is open is asked about',
    'seed 1 peers 3; 70s restart anna h2; seen:question#1 ponder anna 5s; seen:question#1+2s start-container h2',
    /sees stop checking\n.*sees stop ready\n[\s\S]*sends unit-stop/,
  ],
  [
    'so it is if the question was first shown before the containers were known',
    'seed 13 peers 3 sluggish; 70s remove anna h3; seen:question#1 ponder anna 8s; seen:question#1+2s start-container h3',
    'anna sees reset ready',
  ],
  [
    'a host that always has a new job is drained once',
    'seed 6 peers 3 spares 0 services hasty; 0s service kv:majority:check all; 70s jobs cron:check h3; 0s drains all 120s; 100s restart-all anna',
    'anna sees finished',
  ],
  [
    'a peer that is cut off in its watch holds the next stop back',
    'seed 63 peers 3 sluggish hasty; 70s upgrade anna; ran:unit-start#1+2s udp h1 20s',
    'anna sees traffic:10.0.0.1 blocked',
  ],
  [
    'a host that is cut off in its drain is not reset',
    'seed 1 peers 3; 0s drains all 15s; 70s remove anna h2; seen:drain#1+5s split h2 120s',
    /anna sees (?:disable|reset) blocked/,
  ],
  [
    'a host that reboots in its stop is not patched while weave starts',
    'seed 12000977 peers 3 spares 0 hasty patient stale; 0s hooks all; 0s patches all 1s; 70s patch-day anna; ran:change#1+0.5s reboot receiver 12s',
    "h3 ends anna's hook-patch with exit code 78",
  ],
  [
    'a removed host on which a config manager starts weave before its files are cleaned is reset again',
    'seed 1 peers 3 strict; 70s remove anna h3; ran:weave-reset#1+5s ponder anna 20s; ran:weave-reset#1+12s start-weave h3',
    /anna sees reset-again verifying.*anna sees finished/s,
  ],
  [
    'a unit that requires weave, and was disabled as the plan advised, does not bring a removed host back at its reboot',
    'seed 12000608 peers 3 spares 0 services hasty; 0s service kv:rare-check:unit:crashes:slow h2,h3; 0s hooks all; 100s remove anna h3; seen:drain#2+8s reboot h3 60s',
    /retire-backups verifying\n.* anna comes to summary/,
  ],
  [
    'an old fault is warned of although the first poll of its host has failed',
    'seed 1 peers 3 sluggish; 0s drop-rule h3 200s; 70s restart anna h2; 70s cut anna h3 0s',
    'anna accepts: Traffic was already failing',
  ],
  [
    'the limit: a config with the old address of a moved host must be corrected before a resume',
    'seed 3482 peers 3 moved; 70.3s restart-together cleo; sent:change#2 cut sender receiver 90s; 75s crash cleo',
    'the config here has 10.0.0.3 instead',
  ],
  [
    'the limit: a peer of a bare majority hides an unfinished change',
    'seed 10029 peers 3; 0s drift h1; 0s reboot h3 80s; 70s sync anna h1; sent:write-unit#1 lie-unlocked receiver 40s; sent:write-unit#1 pause sender; sent:write-unit#1+11s sync ben h1',
    'ben began align',
  ],
])('%s', async (_, schedule, happens) => {
  const { violation, lines } = await playSchedule(parseSchedule(schedule));
  expect(violation).toBeNull();
  expect(lines.join('\n')).toMatch(happens);
});
