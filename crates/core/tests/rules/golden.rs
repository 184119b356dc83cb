//! The files in `tests/golden`. A file never changes: a format that grows gets a new file beside the old one.
//!
//! `LOCKSTEP_WRITE_GOLDEN=1` writes the files that do not exist and are not in [`RELEASED`]. Add each new file to that list.

use serde::Serialize;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::{Path, PathBuf};

/// The output of `sha256sum`. Only ever added to.
const RELEASED: &str = "
6a9941f9113cb3765525d456016b8b9f21fed6476a6da388815125c5388044e9  commands-1.json
09951f44ab1f4882db165d135ca6d8d5956dda70a285198700220f4d0f742f62  commands-2.json
eeea72dfc29ec64f71cf697d8dc388a8280a0e38a8df00159bc50c2f27f46803  commands-3.json
4f066164c75c4806f3f82bfb43caa2286d82e3890cb6ab638c587df5d61ac1c3  commands-4.json
9a4fbd0450ac9b9b1d667f84eeed151e9ee0045f6925fbadf5419301a2a51622  commands-drift-2.json
2a0865d4c403a172e6074e990114a9eee1662eab9a75c531aa65090d175a8258  replay-10.json
ed0dd76fa109034522e96168003edc5b74ebafe7f046da414f809b8b20491161  state-approval-1.json
6ff274e6b0788710f8692bf332559aadc67957900eeaf920488a9f25225e1420  state-executing-1.json
24681a65ac87429895b5d152fc6d2b3b57dc7011541cad3cabaca9208c000048  state-idle-1.json
af301f037b52675e30834a52f41446579a7646e50f2137b61a77fcfda84ac6f0  state-preparing-1.json
cd69b3d6bbb9f501c108ecc5012ce89d315bacb56b7e3dbff0af83c4fdef470e  state-reverting-1.json
93ad49dfb7dbfd427af7e9011ce95766bde30a74b480116b03b424bfaa255d95  state-settling-1.json
fdd43e6a6acbb1968669ac66405495eab7ec44784430ac3d3916c571bc8d2e95  commands-11.json
a3c39ddbf44748cc8c41fd3c6f9aef096a4ae1674be9a4d4226a3ee64655609b  replay-11.json
3f3b6c7d3b3456625285885e6489365af6e6d7421fafea6ebfe775a88b8b17c5  state-raised-11.json
1025a3283c9622b6502cdb01424d926a578414da94a07ffb5631a3ea655cf857  types-11-1.txt
2ba56862d795d5fadccc6782a7e71246b261be0ac46836e589d658daaed3d286  commands-12.json
9deeeee3201971117f551f829f5462522399ce6e7f7f1c6658997dcc6aecdec9  replay-12.json
e5acbd0ad889ed2c7a0c399b917823f9fee70869a587a93d1e5f372bb3611345  state-raised-12.json
16958e611f03b578a4e285eb5ace045b56028500b16204702f5353042109a643  types-12-1.txt
5340663ac8c496fab5efcb277ef9fcdf360e0abf3346c177e2d448e594c3b171  types-12-2.txt
9b1951fa42c506da8e96b450bde0ad72d2ce75e1eb43c3641064714b5288a3b5  job-13.json
bda384b66614e8d96c5a9254a52b9888b89fc03ff293a2d2869c4de009e1c1a3  replay-13.json
180658f34368b02e0ea618aa9c835a52a0ebb89beb0aeed2ea601c0a10f86b90  state-raised-13.json
6a87c47bcc9345447c15ac9222b8b910436b140119ed37e6de8ffe34d880d9c6  types-13-1.txt
088dbf39ec90fb8bec75213704ba3acfaec3684f188f4c1a2fb8585f490c4e6a  fleet-14.json
94423d283b467199e4a58aa2553191eb3468f3b74ac74187c67272c4b0945d3e  replay-14.json
d4e410c4cd382adc5e563ba66f76d5beb2513aecdbc80c1fa8af11832b15a3d9  state-raised-14.json
b01bbcc573e755957a2dc7f30916d6365bc344e605c72a9e3bdc5e80368f8535  types-14-1.txt
124458729fb2160b899ad6b6c7e5aaab4f9db20dcbb7ab05cfcb929cd58064d5  baseline-14.json
d642acef362fc3cccd3b93eba822b5bc349a30993e745156ac8fa154588077f3  schemas-14.json
85b8457aa27f6f6eb113316b04e4c8f0aef12ff78d0e752bf3f92f70e385e3cc  types-14-2.txt
4ad5005bebadddf315047e170c206b185a3efedfa81953b1015baf5d466d8604  promotion-15.json
2e0fe5e02a78f64932fac6042fdbd859d094130704cb10b0bac8c182d6093492  replay-15.json
ab0ea8be78dedf5e5af584673e5fb655b15aa49040944cd71b8ff34e14d9f424  state-raised-15.json
cae5f61d7aa68f3c5f14e46e7877782b1b5a6bebdc5a636d8cf9f4d958b75d1c  types-15-1.txt
292bb6d8848490502de93599a4e4ed5558d8314febec4675d8c1b6f976b70faf  replay-16.json
16d48fa22b1740883bef979fadafe68facc22661481032eec68d2af7482404ac  state-raised-16.json
5e821d1e88fec517889fca90e055258a942d891e06a55d7b5fb5d60e8743f25f  types-16-1.txt
afd90cc04a204c345708acb6de02fedab388bcb0f0710abac1afe4882c7bc518  types-16-2.txt
18dc25426e8e3d1ce48b2a054af68ec1a18165ced85bc3aa3aaa95a499e6f37d  replay-17.json
6de55e9899897e523a6a723c366349a40cd443f97b245c73f4f796e1d6d9c18e  state-raised-17.json
8b34bb153e5829efa185015042d34925dd6ef4192ac959124f450210a6613492  types-17-1.txt
dd10e8e2ae4e685454dd98cd7d696ee859078a7b8e382e03216cd70a3d7584a0  types-17-2.txt
1c5dd6f0087c625fccdcc3a1bd454ad40ffafa548c1f7ea243635497daa0f302  types-17-3.txt
45731d55398b02b6ce2d05c8a04a4953df7728a45e255742dc98addcab0cf9bd  types-17-4.txt
5fb6cad2c4ca9e60de4c78722e50e3b243c9638170c6d34588267402ac6437f6  subscriber-17.json
1a549c2abd05114c81ab30f838790f3f479beba03ba5640a8fdc5f1ac24487cd  types-17-5.txt
8a3b37961871dccc4938025728599d59f4e59bdfd76e12c682dd8a42859f6da5  types-17-6.txt
d41987a4bc611dc7bc30e29165acf14ea85be6ba4b1b759e30a3530446accc5b  types-17-7.txt
6ba3a3493e9aa2ec234a73883346bdc04431a5d1c9f4649d083f943e7c214a59  as-written-18.json
479d10f41a49091ccb139fc35947a98592959469faf8f74f4ff0e36f7a9ad25a  replay-18.json
b8ccd108d8ba1018b351c172d7c7243431707e1e72457376e753586e35e62be2  state-raised-18.json
62fa842ef30b37e1f2c7b44947c54a975ac05496c7ac08f976ee6c6a8de9446e  commands-18.json
607876a1ccab4c6fe84956beecd74b2d906cc68c36a053db39192f0a7292105d  ahead-18.json
25add56eb0d549d2b01c898a830b0386cd969f6bc809b3a468ef7c86a9fd378e  types-18-1.txt
a50ab6c4b6b82b5b928ef4cbcb17e7febb1d128065fc4a6009bc74e91d9cd86e  kept-data-19.json
9e11d9e8a343b86b3d6a6c01c245c146101927158432e5ede2f792c6556ccf1c  replay-19.json
a1dc40bc634837311a79bcd9fff590e163d8d7670a84520f5827450087e54387  state-raised-19.json
72c0d0b9401671dce465ababac1547c9e68a1c952e2d058c8379f083ba5682a7  types-19-1.txt
1500d595d175ff5407343ab3fbe45cbe8bed0c05df1e6e3bdec70536243b8d7c  types-19-2.txt
ff99da215f8248cfb5f964e94115a698276f3eb15905d46393bfec0002a4607d  types-19-3.txt
";

fn released() -> BTreeMap<String, String> {
    let rows = RELEASED.lines().filter_map(|line| line.split_once("  "));
    rows.map(|(hash, name)| (name.to_owned(), hash.to_owned())).collect()
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden")
}

/// The text of a file that exists.
pub(crate) fn text(name: &str) -> String {
    std::fs::read_to_string(folder().join(name)).unwrap_or_else(|error| panic!("golden file {name}: {error}"))
}

/// The text of a file. A new one is written with `content`.
pub(crate) fn text_or_new(name: &str, content: &str) -> String {
    if std::env::var_os("LOCKSTEP_WRITE_GOLDEN").is_some()
        && !released().contains_key(name)
        && let Ok(mut file) = std::fs::File::create_new(folder().join(name))
    {
        file.write_all(content.as_bytes()).expect("the file is writable");
    }
    text(name)
}

/// The text of a file. A new one is written with `value` as JSON.
pub(crate) fn read(name: &str, value: &impl Serialize) -> String {
    text_or_new(name, &(serde_json::to_string_pretty(value).expect("it serialises") + "\n"))
}

#[test]
fn no_golden_file_has_changed() {
    let mut released = released();
    for file in std::fs::read_dir(folder()).expect("the folder exists") {
        let name = file.expect("the folder is readable").file_name().into_string().expect("a name in UTF-8");
        let hash: String = Sha256::digest(text(&name)).iter().map(|byte| format!("{byte:02x}")).collect();
        let expected =
            released.remove(&name).unwrap_or_else(|| panic!("add this line to RELEASED:\n{hash}  {name}"));
        assert_eq!(hash, expected, "{name} has changed: restore it, and add a new file instead");
    }
    assert!(released.is_empty(), "restore these files: {:?}", released.keys());
}
